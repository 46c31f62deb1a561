// SPDX-License-Identifier: Apache-2.0
#include "table.hpp"

#include <gtest/gtest.h>

#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

// What a real PostgreSQL does when it is in trouble, and what the store makes of it. See also ../sql.
namespace {

using namespace nebis;
using nebis::test::begin_of;
using nebis::test::eventually;
using nebis::test::ForeignSession;
using nebis::test::PostgresServer;
using nebis::test::soon;
using nebis::test::Table;
using std::chrono::seconds;
using Kind = BeginOutcome::Kind;

/// One server for every test that leaves it as it was.
PostgresServer& server() {
    static PostgresServer one;
    return one;
}

bool acquired(const Result<BeginOutcome>& out) { return out && out->kind == Kind::acquired; }
bool in_progress(const Result<BeginOutcome>& out) { return out && out->kind == Kind::in_progress; }

TEST(PostgresFaults, an_idle_backend_that_was_terminated_costs_no_answer) {
    const Table table(server().options());
    ASSERT_TRUE(acquired(table.begin("a")));
    ForeignSession foreign(server().address());
    foreign.run(
        "SELECT count(pg_terminate_backend(pid, 10000)) FROM pg_stat_activity WHERE application_name = 'nebis'");
    EXPECT_TRUE(acquired(table.begin("b")));
}

TEST(PostgresFaults, an_uncommitted_foreign_insert_makes_no_batch_wait) {
    const Table table(server().options());
    const std::string insert =
        "INSERT INTO " + table.name() +
        " VALUES ('b', 'order', 0, 1, '0123456789abcdef', 1, decode(repeat('00', 33), 'hex'), 1, "
        "1, 1, 1)";
    for (const bool with_advisory_lock : {true, false}) {
        ForeignSession foreign(server().address());
        foreign.run("BEGIN");
        if (with_advisory_lock)
            foreign.run("SELECT pg_advisory_xact_lock(hashtextextended('" + table.name() +
                        "/' || encode('b'::bytea, 'hex'), 0))");
        foreign.run(insert);
        const std::string a = with_advisory_lock ? "a1" : "a2", c = with_advisory_lock ? "c1" : "c2";
        const auto started = std::chrono::steady_clock::now();
        const auto out = table.begin({begin_of(a), begin_of("b"), begin_of(c)});
        EXPECT_LT(std::chrono::steady_clock::now() - started, seconds(5));
        EXPECT_TRUE(acquired(out[0]));
        EXPECT_TRUE(in_progress(out[1]));
        EXPECT_TRUE(acquired(out[2]));
        foreign.run("ROLLBACK");
    }
    EXPECT_TRUE(acquired(table.begin("b")));
}

TEST(PostgresFaults, a_read_only_server_is_named_and_left_for_a_writable_one) {
    PostgresServer own;
    const Table table(own.options());
    ForeignSession(own.address()).run("ALTER DATABASE postgres SET default_transaction_read_only = on");
    auto options = own.options();
    options.create_schema = false;
    const Table late(options, table.name());
    const auto begun = late.begin("k");
    ASSERT_FALSE(begun);
    EXPECT_EQ(begun.error().kind(), ErrorKind::misconfigured);
    EXPECT_EQ(begun.error().code(), "postgres-readonly");
    EXPECT_EQ(late.store().verify(soon()).error().code(), "postgres-readonly");

    // A failover, seen from one session: the connection stays read-only, another one would not be.
    ForeignSession operators(own.address());
    operators.run("SET SESSION CHARACTERISTICS AS TRANSACTION READ WRITE");
    operators.run("ALTER DATABASE postgres RESET default_transaction_read_only");
    EXPECT_TRUE(acquired(late.begin("k")));
}

TEST(PostgresSchema, S14_what_is_missing_is_named) {
    ForeignSession foreign(server().address());
    auto options = server().options();
    options.create_schema = false;
    const auto code = [&](const std::string& table) {
        const auto fits = postgres::store(options, table)->verify(soon());
        return fits ? std::string("fits") : fits.error().code();
    };
    const Table table(server().options());
    EXPECT_EQ(code(table.name()), "fits");
    EXPECT_EQ(code("not_there"), "postgres-no-table");
    EXPECT_EQ(postgres::store(options, "not_there")->open(soon()).error().code(), "postgres-no-table");
    for (const std::string bad : {"a; DROP TABLE b", "\"", "", "A", "1a", "pg_a"}) EXPECT_EQ(code(bad), "table-name");
    const auto after = [&](const std::string& change) {
        const Table changed(server().options());
        foreign.run("ALTER TABLE " + changed.name() + " " + change);
        return code(changed.name());
    };
    EXPECT_EQ(after("DROP COLUMN attempts"), "postgres-column");
    EXPECT_EQ(after("ALTER version TYPE integer"), "postgres-column");
    EXPECT_EQ(after("ALTER owner DROP NOT NULL"), "postgres-column");
    EXPECT_EQ(after("ADD theirs text NOT NULL"), "postgres-column");
    const Table keyless(server().options());
    foreign.run("ALTER TABLE " + keyless.name() + " DROP CONSTRAINT " + keyless.name() + "_pkey");
    EXPECT_EQ(code(keyless.name()), "postgres-no-key");
    const Table slow(server().options());
    foreign.run("DROP INDEX " + slow.name() + "_lease");
    EXPECT_EQ(code(slow.name()), "postgres-no-index");
}

TEST(PostgresLogin, passwords_rights_and_limits_of_a_role) {
    PostgresServer own;
    const Table table(own.options());
    ForeignSession foreign(own.address());
    foreign.run("CREATE ROLE clerk LOGIN PASSWORD 'open-sesame'");
    auto options = own.options();
    options.create_schema = false;
    options.username = "clerk";
    const auto store = [&] { return postgres::store(options, table.name()); };
    options.password = "wrong-sesame";
    ASSERT_EQ(store()->verify(soon()).error().code(), "postgres-login");
    EXPECT_EQ(store()->verify(soon()).error().text().find("sesame"), std::string::npos);

    std::string file = (std::filesystem::temp_directory_path() / "nebis-password-XXXXXX").string();
    const int fd = ::mkstemp(file.data());
    ASSERT_GE(fd, 0);
    ::close(fd);
    std::ofstream(file) << "open-sesame\n";
    options.password.clear();
    ::setenv("PGPASSWORD", "open-sesame", 1);
    EXPECT_EQ(store()->verify(soon()).error().code(), "postgres-permission") << "logged in";
    ::unsetenv("PGPASSWORD");
    EXPECT_EQ(store()->verify(soon()).error().code(), "postgres-login");
    options.password_file = file;
    EXPECT_EQ(store()->verify(soon()).error().code(), "postgres-permission");
    foreign.run("GRANT SELECT, INSERT, UPDATE, DELETE ON " + table.name() +
                ", idempotent_key_rule, idempotent_meta TO clerk");
    EXPECT_TRUE(store()->verify(soon()));
    EXPECT_TRUE(acquired(Table(options, table.name()).begin("k")));
    ::chmod(file.c_str(), 0644);
    EXPECT_TRUE(store()->verify(soon()));
    options.password_file += ".missing";
    EXPECT_EQ(store()->verify(soon()).error().code(), "postgres-password-file");
    options.password_file = file;
    foreign.run("ALTER ROLE clerk CONNECTION LIMIT 0");
    const auto full = store()->verify(soon());
    EXPECT_EQ(full.error().kind(), ErrorKind::overloaded);
    EXPECT_EQ(full.error().code(), "postgres-connections");
    std::filesystem::remove(file);

    auto nowhere = own.options();
    nowhere.database = "not_there";
    EXPECT_EQ(postgres::store(nowhere)->verify(soon()).error().code(), "postgres-database");
    for (const std::string bad : {"", "host", "host:", ":5432", "host:0", "host:99999", "unix:/x", "a:b:1"}) {
        nowhere.addresses = {bad};
        EXPECT_EQ(postgres::store(nowhere)->verify(soon()).error().code(), "postgres-address") << bad;
    }
}

TEST(PostgresLogin, TLS_is_verified) {
    PostgresServer own("postgres-tls");
    auto options = own.options();
    options.tls = {.enabled = true, .ca_file = own.ca()};
    const Table table(options);
    EXPECT_TRUE(acquired(table.begin("k")));
    EXPECT_EQ(
        ForeignSession(own.address())
            .run("SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE application_name = 'nebis' "
                 "AND ssl"),
        "1");
    options.tls.ca_file = "";
    EXPECT_EQ(postgres::store(options)->verify(soon()).error().code(), "postgres-tls");
    options.tls.ca_file = "/etc/ssl/certs/ca-certificates.crt";
    EXPECT_EQ(postgres::store(options)->verify(soon()).error().code(), "postgres-tls") << "signed by somebody else";
}

}  // namespace
