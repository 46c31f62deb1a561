// SPDX-License-Identifier: Apache-2.0
#include "nebis/rewrite.hpp"
#include "support/eventually.hpp"
#include "table.hpp"
#include "table_lock.hpp"

#include <gtest/gtest.h>

#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>

// What a real MariaDB does when it is in trouble, and what the store makes of it. See also ../sql.
namespace {

using namespace nebis;
using nebis::test::begin_of;
using nebis::test::eventually;
using nebis::test::finish_of;
using nebis::test::ForeignMysql;
using nebis::test::MariadbServer;
using nebis::test::owner_of;
using nebis::test::soon;
using nebis::test::Table;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = BeginOutcome::Kind;

/// One server for every test that leaves it as it was.
MariadbServer& server() {
    static MariadbServer one;
    return one;
}

const Response made{201, {}, "made", false};

bool acquired(const Result<BeginOutcome>& out) { return out && out->kind == Kind::acquired; }
bool in_progress(const Result<BeginOutcome>& out) { return out && out->kind == Kind::in_progress; }

// `require-durable-commits: false` on a server that flushes later: what it forgets may run again, under a token that is
// greater than the forgotten one.
TEST(MysqlFaults, fault_31_what_a_server_that_flushes_later_forgets_runs_again_under_a_greater_token) {
    // On disk: MariaDB maps a log in /dev/shm into its memory, and then loses nothing when it is killed.
    MariadbServer own("mariadb", /*quick=*/false);
    const Table table(own.options());
    ASSERT_TRUE(acquired(table.begin("kept")));
    ForeignMysql foreign(own.address());
    foreign.run("SET GLOBAL innodb_flush_log_at_trx_commit=1");
    ASSERT_TRUE(acquired(table.begin("flushed")));
    foreign.run("SET GLOBAL innodb_flush_log_at_timeout=2700");  // seconds
    foreign.run("SET GLOBAL innodb_flush_log_at_trx_commit=0");
    std::this_thread::sleep_for(seconds(1));  // the flush that was due
    const auto begun = table.begin("forgotten");
    ASSERT_TRUE(acquired(begun));
    ASSERT_TRUE(table.finish(finish_of("forgotten", begun->version, made)).value().applied);
    own.kill();
    own.start();
    ASSERT_TRUE(eventually([&] { return table.find("kept").has_value(); }));
    EXPECT_TRUE(table.find("kept")->record);
    EXPECT_TRUE(table.find("flushed")->record);
    EXPECT_FALSE(table.find("forgotten")->record);
    const auto again = table.begin("forgotten", 2);
    ASSERT_TRUE(acquired(again));
    EXPECT_GT(again->version, begun->version);
    const auto late = table.finish(finish_of("forgotten", begun->version, made));
    ASSERT_TRUE(late);
    EXPECT_FALSE(late->applied) << "the forgotten owner overwrites nothing";
}

TEST(MysqlFaults, an_idle_session_that_was_killed_costs_no_answer) {
    const Table table(server().options());
    ASSERT_TRUE(acquired(table.begin("a")));
    ForeignMysql foreign(server().address());
    const std::string id =
        foreign.run("SELECT MAX(id) FROM information_schema.processlist WHERE command='Sleep' AND id<>CONNECTION_ID()");
    foreign.run("KILL " + id);
    ASSERT_TRUE(eventually(
        [&] { return foreign.run("SELECT COUNT(*) FROM information_schema.processlist WHERE id=" + id) == "0"; }));
    EXPECT_TRUE(acquired(table.begin("b")));
}

// As that of an `atomic` body is, for as long as it runs. Small tables are read otherwise than large ones.
TEST(MysqlFaults, renewals_are_one_update_that_waits_for_no_locked_row_and_reads_no_more_than_its_own) {
    for (const std::size_t others : {0U, 100U, 5000U}) {
        const Table table(server().options());
        const auto begun = table.begin({begin_of("a"), begin_of("b"), begin_of("c")});
        ForeignMysql foreign(server().address());
        const std::string columns =
            "biz_type,status,version,owner,attempts,request_hash,lease_expire_time,expire_time,create_time,update_time";
        foreign.run("INSERT INTO " + table.name() + " (trace_id," + columns + ") SELECT seq," + columns + " FROM " +
                    table.name() + "," + nebis::test::numbers(0, others) + " WHERE trace_id='a'");
        foreign.run("BEGIN");
        foreign.run("UPDATE " + table.name() + " SET outcome_ref='x' WHERE trace_id = 'b'");
        const char* const rows_read = server().is_mysql() ? "innodb_rows_read" : "rows_read";
        const long waits = foreign.status("innodb_row_lock_waits"), updates = foreign.status("com_update"),
                   reads = foreign.status(rows_read);
        const RenewRequest locked{"b", begun[1]->version, owner_of(1), 90'000, false};
        const auto out = table.renew({{"a", begun[0]->version, owner_of(1), 70'000, false},
                                      locked,
                                      {"c", begun[2]->version, owner_of(1), 80'000, false}});
        EXPECT_EQ(out[1].value().kind, RenewOutcome::Kind::locked);
        EXPECT_EQ(table.renew({locked})[0].value().kind, RenewOutcome::Kind::locked);
        EXPECT_EQ(foreign.status("innodb_row_lock_waits"), waits) << others;
        EXPECT_EQ(foreign.status("com_update"), updates + 2) << others;
        EXPECT_LT(foreign.status(rows_read), reads + 500) << others;
        EXPECT_EQ(table.find("a")->record->lease_expire_time, out[0].value().now + 70'000);
        EXPECT_EQ(table.find("c")->record->lease_expire_time, out[2].value().now + 80'000);
    }
}

/// An application's finish locks the key and then the row. The opposite order would deadlock with it.
TEST(MysqlFaults, a_batch_locks_each_key_before_its_row_also_in_a_small_table) {
    const Table table(server().options());
    const auto begun = table.begin({begin_of("a"), begin_of("b"), begin_of("c"), begin_of("d")});
    ForeignMysql foreign(server().address());
    foreign.run("ANALYZE TABLE " + table.name());
    foreign.run("BEGIN");
    foreign.run("SELECT id FROM " + table.name() +
                " FORCE INDEX (uk_trace_id) WHERE trace_id = 'b' LOCK IN SHARE MODE");
    const auto out = table.renew({{"a", begun[0]->version, owner_of(1), 70'000, false},
                                  {"b", begun[1]->version, owner_of(1), 70'000, false},
                                  {"c", begun[2]->version, owner_of(1), 70'000, false},
                                  {"d", begun[3]->version, owner_of(1), 70'000, false}});
    EXPECT_EQ(out[0].value().kind, RenewOutcome::Kind::renewed);
    EXPECT_EQ(out[1].value().kind, RenewOutcome::Kind::locked);
}

TEST(MysqlFaults, rewriting_passes_by_a_locked_row_and_does_the_others) {
    const Table table(server().options());
    table.begin({begin_of("a"), begin_of("b")});
    const Record free = *table.find("a")->record, locked = *table.find("b")->record;
    ForeignMysql foreign(server().address());
    foreign.run("BEGIN");
    foreign.run("SELECT 1 FROM " + table.name() + " WHERE trace_id = 'b' FOR UPDATE");
    const RewriteRequest both[] = {{&free, "anew", nullptr}, {&locked, "anew", nullptr}};
    Result<bool> out[] = {false, true};
    dynamic_cast<RowRewriter&>(table.session()).rewrite(both, out, soon());
    EXPECT_TRUE(out[0].value());
    EXPECT_FALSE(out[1].value());
    EXPECT_EQ(table.find("a")->record->request_body, "anew");
}

/// Of the key "b", by somebody who takes no named lock. To InnoDB a bulk insert.
std::string foreign_insert(const Table& table) {
    return "INSERT INTO " + table.name() +
           " (trace_id,biz_type,status,version,owner,attempts,request_hash,lease_expire_time,expire_time,create_time,"
           "update_time) SELECT 'b','order',0,1,'0123456789abcdef',1,REPEAT('\\0',33),1,1,1,1";
}

TEST(MysqlFaults, a_begin_that_waits_for_one_key_holds_up_no_other_session) {
    const Table table(server().options());
    ForeignMysql foreign(server().address());
    foreign.run("BEGIN");
    foreign.run(foreign_insert(table));
    nebis::test::expect_no_table_lock_while_it_waits(server().address(),
                                                     [&] { EXPECT_TRUE(in_progress(table.begin("b"))); });
}

// Nobody has the key, so it isn't `in_progress`. MySQL takes that lock only when it is told to at its start.
TEST(MysqlFaults, C42_behind_a_foreign_bulk_insert_a_new_key_is_refused_with_the_reason) {
    const Table table(server().options());
    ForeignMysql holder(server().address()), bulk(server().address()), observer(server().address());
    holder.run("BEGIN");
    holder.run(foreign_insert(table));
    auto waiting = std::async(std::launch::async, [&] { bulk.run(foreign_insert(table)); });
    EXPECT_TRUE(eventually([&] { return observer.status("Innodb_row_lock_current_waits") == 1; }));
    const auto behind = table.begin("k");
    holder.run("ROLLBACK");
    waiting.get();
    if (observer.run("SELECT @@innodb_autoinc_lock_mode") == "2") {
        EXPECT_TRUE(acquired(behind));
        return;
    }
    ASSERT_FALSE(behind);
    EXPECT_EQ(behind.error().kind(), ErrorKind::overloaded);
    EXPECT_EQ(behind.error().code(), "mysql-auto-increment");
    EXPECT_TRUE(acquired(table.begin("k")));
}

TEST(MysqlFaults, an_uncommitted_foreign_insert_is_in_progress_and_harms_no_other) {
    const Table table(server().options());
    ForeignMysql foreign(server().address());
    foreign.run("BEGIN");
    foreign.run(foreign_insert(table));
    const auto out = table.begin({begin_of("a1"), begin_of("b"), begin_of("c1")});
    EXPECT_TRUE(acquired(out[0]));
    EXPECT_TRUE(in_progress(out[1]));
    EXPECT_TRUE(acquired(out[2]));
    foreign.run("ROLLBACK");
    EXPECT_TRUE(acquired(table.begin("b")));
}

TEST(MysqlFaults, a_read_only_server_is_named_and_left_for_a_writable_one) {
    MariadbServer own, other;
    const Table table(own.options());
    ForeignMysql foreign(own.address());
    foreign.run("CREATE USER clerk IDENTIFIED BY 'app-secret'");
    foreign.run("GRANT ALL ON app.* TO clerk");
    auto options = own.options();
    options.create_schema = false;
    options.username = "clerk";
    const Table clerk(options, table.name());
    foreign.run("SET GLOBAL read_only=1");
    const auto begun = clerk.begin("k");
    ASSERT_FALSE(begun);
    EXPECT_EQ(begun.error().kind(), ErrorKind::misconfigured);
    EXPECT_EQ(begun.error().code(), "mysql-readonly");
    EXPECT_EQ(clerk.store().verify(soon()).error().code(), "mysql-readonly");

    auto both = own.options();
    both.addresses = {own.address(), other.address()};
    const Table elsewhere(both);
    EXPECT_TRUE(acquired(elsewhere.begin("k"))) << "of several addresses the one that can be written to";
    foreign.run("SET GLOBAL read_only=0");
    // The server may need a moment to see that the connection before is gone, and with it the key's lock.
    EXPECT_TRUE(nebis::test::eventually([&] { return acquired(clerk.begin("k")); }))
        << "the same session, after the failover";
}

TEST(MysqlFaults, a_request_snapshot_larger_than_the_servers_packet_is_left_out) {
    const Table table(server().options());
    const std::string body(server().is_mysql() ? 40 << 20 : 20 << 20, 'x');
    auto large = begin_of("b");
    large.request_snapshot = body;
    // Encoding this much takes many seconds under a sanitizer.
    const auto out = table.begin({begin_of("a"), large, begin_of("c")}, test::in(std::chrono::minutes(3)));
    EXPECT_TRUE(acquired(out[0]));
    ASSERT_TRUE(acquired(out[1]));
    EXPECT_EQ(table.find("b")->record->request_body, "");
    EXPECT_TRUE(acquired(out[2]));
}

TEST(MysqlSchema, S14_what_is_missing_is_named) {
    ForeignMysql foreign(server().address());
    auto options = server().options();
    options.create_schema = false;
    const auto code = [&](const std::string& table) {
        const auto fits = mysql::store(options, table)->verify(soon());
        return fits ? std::string("fits") : fits.error().code();
    };
    const Table table(server().options());
    EXPECT_EQ(code(table.name()), "fits");
    EXPECT_EQ(code("not_there"), "mysql-no-table");
    EXPECT_EQ(mysql::store(options, "not_there")->open(soon()).error().code(), "mysql-no-table");
    for (const std::string bad : {"a; DROP TABLE b", "`", "", "A", "1a"}) EXPECT_EQ(code(bad), "table-name");
    const auto after = [&](const std::string& change) {
        const Table changed(server().options());
        foreign.run("ALTER TABLE " + changed.name() + " " + change);
        return code(changed.name());
    };
    EXPECT_EQ(after("DROP COLUMN attempts"), "mysql-column");
    EXPECT_EQ(after("MODIFY version INT NOT NULL"), "mysql-column");
    EXPECT_EQ(after("MODIFY owner BINARY(16)"), "mysql-column");
    EXPECT_EQ(after("MODIFY trace_id VARCHAR(255) NOT NULL"), "mysql-column");
    EXPECT_EQ(after("MODIFY biz_type VARCHAR(255) COLLATE utf8mb4_general_ci NOT NULL"), "mysql-collation");
    EXPECT_EQ(after("DROP KEY idx_listing, ENGINE=MyISAM"), "mysql-engine");
    EXPECT_EQ(after("DROP INDEX uk_trace_id"), "mysql-no-key");
    EXPECT_EQ(after("DROP INDEX uk_trace_id, ADD UNIQUE (trace_id(64))"), "mysql-no-key") << "a part decides nothing";
    EXPECT_EQ(after("DROP INDEX idx_lease"), "mysql-no-index");
}

TEST(MysqlSchema, a_server_that_forgets_commits_is_refused) {
    auto options = server().options();
    const Table table(options);
    options.require_durable_commits = true;
    const auto fits = mysql::store(options, table.name())->verify(soon());
    ASSERT_FALSE(fits);
    EXPECT_EQ(fits.error().code(), "mysql-not-durable") << "a quick server doesn't flush";
}

TEST(MysqlLogin, passwords_rights_and_limits_of_a_user) {
    const Table table(server().options());
    ForeignMysql foreign(server().address());
    foreign.run("CREATE USER porter IDENTIFIED BY 'open-sesame'");
    foreign.run("GRANT USAGE ON *.* TO porter");
    foreign.run("GRANT SELECT ON app.idempotent_meta TO porter");
    auto options = server().options();
    options.create_schema = false;
    options.username = "porter";
    const auto store = [&] { return mysql::store(options, table.name()); };
    options.password = "wrong-sesame";
    const auto refused = store()->verify(soon());
    EXPECT_EQ(refused.error().code(), "mysql-login");
    EXPECT_EQ(refused.error().text().find("sesame"), std::string::npos);

    std::string file = (std::filesystem::temp_directory_path() / "nebis-password-XXXXXX").string();
    const int fd = ::mkstemp(file.data());
    ASSERT_GE(fd, 0);
    ::close(fd);
    std::ofstream(file) << "open-sesame\n";
    options.password.clear();
    options.password_file = file;
    EXPECT_EQ(store()->open(soon()).error().code(), "mysql-permission");
    for (const std::string& name : {table.name(), std::string("idempotent_key_rule"), std::string("idempotent_meta")})
        foreign.run("GRANT SELECT, INSERT, UPDATE, DELETE ON app." + name + " TO porter");
    EXPECT_TRUE(store()->verify(soon()));
    EXPECT_TRUE(acquired(Table(options, table.name()).begin("k")));
    ::chmod(file.c_str(), 0644);
    EXPECT_TRUE(store()->verify(soon()));
    options.password_file += ".missing";
    EXPECT_EQ(store()->verify(soon()).error().code(), "mysql-password-file");
    options.password_file = file;
    foreign.run("ALTER USER porter WITH MAX_USER_CONNECTIONS 1");
    const auto only = store()->open(soon());
    ASSERT_TRUE(only);
    const auto full = store()->verify(soon());
    EXPECT_EQ(full.error().kind(), ErrorKind::overloaded);
    EXPECT_EQ(full.error().code(), "mysql-connections");
    std::filesystem::remove(file);

    foreign.run("GRANT SELECT ON not_there.* TO nebis");  // else the server doesn't say that it is missing
    auto nowhere = server().options();
    nowhere.database = "not_there";
    EXPECT_EQ(mysql::store(nowhere)->verify(soon()).error().code(), "mysql-database");
    nowhere.database = "";
    EXPECT_EQ(mysql::store(nowhere)->verify(soon()).error().code(), "mysql-database");
    nowhere.database = "app";
    for (const std::string bad : {"", "host", "host:", ":5432", "host:0", "host:99999", "unix:x", "a:b:1"}) {
        nowhere.addresses = {bad};
        EXPECT_EQ(mysql::store(nowhere)->verify(soon()).error().code(), "mysql-address") << bad;
    }
}

TEST(MysqlLogin, TLS_is_verified) {
    MariadbServer own("mariadb-tls");
    auto options = own.options();
    EXPECT_EQ(mysql::store(options)->verify(soon()).error().code(), "mysql-login") << "this server wants TLS";
    options.tls = {.enabled = true, .ca_file = own.ca()};
    const Table table(options);
    EXPECT_TRUE(acquired(table.begin("k")));
    options.tls.ca_file = "";
    EXPECT_EQ(mysql::store(options)->verify(soon()).error().code(), "mysql-tls");
    options.tls.ca_file = "/etc/ssl/certs/ca-certificates.crt";
    EXPECT_EQ(mysql::store(options)->verify(soon()).error().code(), "mysql-tls") << "signed by somebody else";
    options = server().options();
    options.tls = {.enabled = true, .ca_file = own.ca()};
    EXPECT_EQ(mysql::store(options)->verify(soon()).error().code(), "mysql-tls") << "a server that speaks none";

    // A write to a connection that died under TLS must be an error, not a signal.
    own.kill();
    for (int i = 0; i < 3; ++i) EXPECT_FALSE(table.begin("later", 1, nebis::test::in(seconds(1))));
}

}  // namespace
