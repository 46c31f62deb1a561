// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "client/connection.hpp"
#include "service.hpp"
#include "support/other_host.hpp"

#include <gmock/gmock.h>
#include <openssl/err.h>

// Servers, users and certificates as operators set them up.
namespace {

using namespace nebis;
using namespace nebis::test;
using mysql::SslMode;
using testing::HasSubstr;

template <class T>
std::string code_or_ok(const Result<T>& result) {
    return result ? "ok" : result.error().code();
}

std::string verified(const mysql::Options& options, const std::string& table = "idempotent_record") {
    return code_or_ok(mysql::store(options, table)->verify(soon()));
}

mysql::Options as_administrator(const MariadbServer& on) {
    auto options = on.options();
    options.username = "admin";
    options.password = "admin-secret";
    return options;
}

// ---- primary

TEST(MysqlPrimary, a_demoted_server_records_nothing_for_a_user_whom_read_only_does_not_bind) {
    const MariadbServer own;
    const auto options = as_administrator(own);
    const AtomicBench bench(options, own.address());
    const std::string& name = bench.table().name();
    const Table beginning(options, name), finishing(options, name), renewing(options, name), probing(options, name);
    const auto version = bench.acquire("open");
    ForeignMysql admin(own.address());
    const auto report = bench.run(bench.inside("atomic"), [&](void* transaction) {
        admin.run("SET GLOBAL read_only=ON");
        return bench.place(transaction);
    });
    EXPECT_EQ(report.kind, AtomicReport::Kind::rolled_back);
    EXPECT_EQ(code_of(report), "mysql-readonly");

    const Response done{201, {}, "done", false};
    EXPECT_EQ(code_or_ok(beginning.begin("new")), "mysql-readonly");
    EXPECT_EQ(code_or_ok(finishing.finish(finish_of("open", version, done))), "mysql-readonly");
    EXPECT_EQ(code_or_ok(renewing.renew({{"open", version, owner_of(1), 90'000, false}})[0]), "mysql-readonly");
    EXPECT_EQ(code_or_ok(probing.session().now(soon())), "mysql-readonly");
    EXPECT_EQ(verified(options, name), "mysql-readonly");
    EXPECT_EQ(code_or_ok(bench.table().store().open(soon())), "mysql-readonly");
    ForeignMysql caller(own.address());
    caller.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
    caller.run("START TRANSACTION");
    EXPECT_EQ(code_or_ok(mysql::finish_in(attempt_at("open", version), caller.get(), done, {.table = name})),
              "mysql-readonly");
    EXPECT_EQ(admin.run("SELECT GROUP_CONCAT(trace_id,status) FROM " + name), "open0");
    EXPECT_EQ(bench.count(), 0);

    admin.run("SET GLOBAL read_only=OFF");
    EXPECT_TRUE(finishing.finish(finish_of("open", version, done)).value().applied);
    admin.run("SET GLOBAL TRANSACTION READ ONLY");
    const auto refused = bench.table().store().open(soon());
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().detail(), HasSubstr("_read_only is ON"));
}

TEST(MysqlPrimary, a_replica_that_is_not_read_only_is_refused_unless_allowed) {
    const MariadbServer servers("mariadb-replicated");
    ASSERT_EQ(verified(servers.options()), "ok");
    const std::string replica = servers.address("mariadb-replicated-replica");
    ForeignMysql admin(replica);
    admin.run("SET GLOBAL read_only=OFF");
    // MySQL shows its replication state only to users with further rights.
    auto options = admin.is_mysql() ? as_administrator(servers) : servers.options();
    options.addresses = {replica};
    options.create_schema = false;
    const auto refused = mysql::store(options)->verify(soon());
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().text(), HasSubstr("is a replica"));
    options.allow_writable_replica = true;
    EXPECT_TRUE(eventually([&] { return verified(options) == "ok"; }));
    options.allow_writable_replica = false;
    admin.run(admin.is_mysql() ? "STOP REPLICA" : "STOP SLAVE");
    EXPECT_EQ(verified(options), "ok");
}

// ---- rights and schema

TEST(MysqlRights, each_missing_right_is_refused_and_named) {
    auto options = server().options();
    options.archive.enabled = true;
    const Table table(options);
    std::vector<std::pair<std::string, std::string>> rights;
    for (const std::string right : {"SELECT", "INSERT", "UPDATE", "DELETE"}) {
        for (const std::string& on : {table.name(), table.name() + "_archive"}) rights.emplace_back(right, on);
        if (right == "DELETE") continue;
        for (const std::string on : {"idempotent_meta", "idempotent_key_rule"}) rights.emplace_back(right, on);
    }
    ForeignMysql admin(server().address());
    admin.run("CREATE USER least IDENTIFIED BY 'app-secret'");
    for (const auto& [right, on] : rights) admin.run("GRANT " + right + " ON app." + on + " TO least");
    options.username = "least";
    EXPECT_EQ(verified(options, table.name()), "ok") << "create-schema needs no CREATE when the tables exist";
    for (const auto& [right, on] : rights) {
        admin.run("REVOKE " + right + " ON app." + on + " FROM least");
        const auto refused = mysql::store(options, table.name())->verify(soon());
        ASSERT_FALSE(refused) << right << " on " << on;
        EXPECT_EQ(refused.error().code(), "mysql-permission");
        EXPECT_THAT(refused.error().detail(), testing::AllOf(HasSubstr(right), HasSubstr(on)));
        admin.run("GRANT " + right + " ON app." + on + " TO least");
    }

    const Table least(options, table.name());
    const auto begun = least.begin("k").value();
    EXPECT_EQ(least.session().key_rule("least", "digest", true, soon()).value(), "digest");
    EXPECT_TRUE(least.session().purge("k", begun.version, soon()).value());
}

TEST(MysqlRights, a_user_with_select_only_is_refused) {
    const Table table(server().options());
    ForeignMysql admin(server().address());
    admin.run("CREATE USER reader IDENTIFIED BY 'app-secret'");
    admin.run("GRANT SELECT ON app.* TO reader");
    auto options = server().options();
    options.username = "reader";
    options.create_schema = false;
    EXPECT_EQ(verified(options, table.name()), "mysql-permission");
}

TEST(MysqlCreateSchema, sends_no_ddl_and_waits_for_no_lock_when_the_tables_exist) {
    const AtomicBench bench(server());
    ForeignMysql admin(server().address()), holder(server().address());
    holder.run("START TRANSACTION");
    holder.run("SELECT 1 FROM idempotent_meta FOR UPDATE");
    const long created = admin.status("Com_create_table"), waits = admin.status("Innodb_row_lock_waits");
    const auto report = bench.run(bench.inside("k"), [&](void* transaction) {
        EXPECT_EQ(verified(server().options(), bench.table().name()), "ok");
        return bench.place(transaction);
    });
    EXPECT_EQ(report.kind, AtomicReport::Kind::committed);
    EXPECT_EQ(admin.status("Com_create_table"), created);
    EXPECT_EQ(admin.status("Innodb_row_lock_waits"), waits);
}

TEST(MysqlCreateSchema, a_record_table_without_transactions_is_refused) {
    ForeignMysql admin(server().address());
    for (const std::string engine : {"MyISAM", "Aria"}) {
        if (engine == "Aria" && admin.is_mysql()) continue;  // only MariaDB has it
        const Table table(server().options());
        admin.run("ALTER TABLE " + table.name() + " DROP KEY idx_listing, ENGINE=" + engine);
        const auto refused = table.store().verify(soon());
        ASSERT_FALSE(refused);
        EXPECT_THAT(refused.error().text(), testing::AllOf(HasSubstr("InnoDB"), HasSubstr(engine)));
    }
}

// ---- max_allowed_packet

class MysqlPacket : public testing::Test {
protected:
    static constexpr std::size_t packet = 1 << 20;

    MysqlPacket() { admin_.run("SET GLOBAL max_allowed_packet=" + std::to_string(packet)); }
    ~MysqlPacket() override { admin_.run("SET GLOBAL max_allowed_packet=DEFAULT"); }

    ForeignMysql admin_{server().address()};
    const Response too_large_{201, {}, std::string(packet / 16 * 9, 'x'), false};
    const Response tombstone_{201, {}, {}, true};
};

TEST_F(MysqlPacket, a_batch_keeps_what_fits_and_leaves_a_tombstone_for_the_rest) {
    const Table table(server().options());
    ASSERT_TRUE(table.store().verify(soon()));
    const ResponseLimit limit = table.store().response_limit().value_or(ResponseLimit{});
    EXPECT_EQ(limit.server_setting, "max_allowed_packet");
    EXPECT_GT(limit.bytes, packet / 16 * 7);
    const Response largest{201, {}, std::string(limit.bytes, 'y'), false};
    const auto begun = table.begin({begin_of("a"), begin_of("b"), begin_of("c")});
    const std::vector finishes{finish_of("a", begun[0]->version, largest),
                               finish_of("b", begun[1]->version, too_large_),
                               finish_of("c", begun[2]->version, largest)};
    std::vector<Result<FinishOutcome>> finished(finishes.size(), FinishOutcome{});
    const BeginRequest next = begin_of("d");
    Result<BeginOutcome> next_begun = BeginOutcome{};
    table.session().write(finishes, finished, {&next, 1}, {&next_begun, 1}, soon());
    for (const auto& one : finished) EXPECT_TRUE(one.value().applied);
    EXPECT_EQ(next_begun.value().kind, BeginOutcome::Kind::acquired);
    const auto stored = [&](const char* key) { return table.find(key)->record.value_or(Record{}).response; };
    EXPECT_TRUE(stored("a") == largest);
    EXPECT_TRUE(stored("b") == tombstone_);
    EXPECT_TRUE(stored("c") == largest);
}

TEST_F(MysqlPacket, a_take_over_drops_a_request_snapshot_that_does_not_fit) {
    const Table table(server().options());
    auto failed = finish_of("k", table.begin("k")->version, tombstone_);
    failed.status = RecordStatus::fail;
    ASSERT_TRUE(table.finish(failed).value().applied);
    auto retry = begin_of("k", 2);
    retry.request_snapshot = too_large_.body;
    EXPECT_EQ(table.begin({retry})[0].value().kind, BeginOutcome::Kind::acquired);
}

TEST_F(MysqlPacket, finish_in_leaves_a_tombstone_for_a_large_body_or_header) {
    const AtomicBench bench(server());
    ForeignMysql caller(server().address());
    caller.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
    for (const Response& response : {too_large_, Response{201, {{"X-Large", too_large_.body}}, "", false}}) {
        const std::string key = std::to_string(response.headers.size());
        const auto attempt = attempt_at(key, bench.acquire(key));
        caller.run("START TRANSACTION");
        EXPECT_EQ(code_or_ok(mysql::finish_in(attempt, caller.get(), response, {.table = bench.table().name()})), "ok");
        caller.run("COMMIT");
        EXPECT_TRUE(bench.row(key).response == tombstone_);
    }
}

TEST_F(MysqlPacket, a_large_request_with_a_large_answer_runs_once_in_every_mode) {
    const std::string request = "\"" + too_large_.body + "\"";
    const std::string sealed =
        "seal: {required: true, keys: {k1: {secret: Zr4uN8eW1qK6xV3mG9tY2bC7hJ5pL0dFQm7vX2kP}}},";
    for (const std::string mode : {"execute", "atomic, claim: before", "atomic, claim: inside"})
        for (const std::string& sealing : {std::string(), sealed}) {
            SCOPED_TRACE(mode + " " + sealing);
            const MysqlService service(
                server().address(), RecordTable::fresh_name(),
                "mode: " + mode + ", store-request: true, max-response-bytes: 1048576, " + sealing);
            EXPECT_TRUE(service.logs("max_allowed_packet"));
            int runs = 0;
            const auto answer = [&](auto&&...) { return ++runs, too_large_; };
            const Handler handler =
                mode == "execute"
                    ? Handler(answer)
                    : Handler::atomic(mysql::runner(mysql::Database::open(service.engine()).value()), answer);
            const Answer first = service.run("key", handler, request);
            EXPECT_TRUE(first.response == too_large_) << (first.error ? first.error->text() : "");
            EXPECT_TRUE(first.recorded);
            const Answer second = service.run("key", handler, request);
            EXPECT_EQ(second.outcome, Outcome::replayed);
            EXPECT_TRUE(second.response.tombstone);
            EXPECT_EQ(runs, 1);
        }
}

// ---- TLS

mysql::Options with_tls(const MariadbServer& on, SslMode mode, std::string ca_file = {}, std::string name = {}) {
    auto options = on.options();
    options.tls = {.ca_file = std::move(ca_file), .mode = mode, .server_name = std::move(name)};
    return options;
}

TEST(MysqlTls, each_mode_checks_what_it_promises_of_a_self_made_certificate) {
    MariadbServer own("mariadb-tls");  // it refuses connections without TLS
    certify_for_another_host(own);
    const std::string other_ca = "/etc/ssl/certs/ca-certificates.crt";
    EXPECT_EQ(verified(with_tls(own, SslMode::disabled)), "mysql-login");
    EXPECT_EQ(verified(with_tls(own, SslMode::preferred)), "ok");
    auto unset = own.options();
    unset.tls = {};
    EXPECT_EQ(verified(unset), "ok");
    EXPECT_EQ(verified(with_tls(own, SslMode::required)), "ok");
    EXPECT_EQ(verified(with_tls(own, SslMode::required, other_ca)), "mysql-tls");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_ca, own.ca())), "ok");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_ca, other_ca)), "mysql-tls");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_ca)), "mysql-tls");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_identity, own.ca())), "mysql-tls");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_identity, own.ca(), "elsewhere.example")), "ok");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_identity, own.ca(), "wrong.example")), "mysql-tls");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_identity, other_ca, "elsewhere.example")), "mysql-tls");

    Drivers drivers;
    mysql::add_to(drivers);
    const auto configured = [&](std::map<std::string, std::string> values) {
        values.insert({{"address", own.address()},
                       {"database", "app"},
                       {"username", "nebis"},
                       {"password", "app-secret"},
                       {"require-durable-commits", "false"},
                       {"tls-ca-file", own.ca()}});
        const auto store = drivers.stores.at("mysql")({"primary", "idempotent_record", std::move(values)});
        return store ? code_or_ok((*store)->verify(soon())) : store.error().code();
    };
    EXPECT_EQ(configured({{"ssl-mode", "verify-ca"}}), "ok");
    EXPECT_EQ(configured({{"ssl-mode", "verify-identity"}}), "mysql-tls");
    EXPECT_EQ(configured({{"tls", "true"}, {"tls-server-name", "elsewhere.example"}}), "ok");
    EXPECT_EQ(configured({{"tls", "true"}, {"ssl-mode", "preferred"}}), "mysql-tls");
    EXPECT_EQ(configured({{"ssl-mode", "required"}, {"tls-server-name", "elsewhere.example"}}), "mysql-tls");
    EXPECT_EQ(configured({{"ssl-mode", "sometimes"}}), "mysql-setting");
}

TEST(MysqlTls, a_failed_connection_leaves_no_error_for_the_threads_next_one) {
    const MariadbServer own("mariadb-tls");
    EXPECT_EQ(verified(with_tls(own, SslMode::verify_ca, "/etc/ssl/certs/ca-certificates.crt")), "mysql-tls");
    EXPECT_EQ(ERR_peek_error(), 0U) << "after a refused certificate";
    ERR_clear_error();

    const auto connection = mysql::Connection::open(with_tls(own, SslMode::required), soon());
    ASSERT_EQ(code_or_ok(connection), "ok");
    EXPECT_FALSE((*connection)->query("SELECT SLEEP(60)", in(std::chrono::milliseconds(200))));
    EXPECT_EQ(ERR_peek_error(), 0U) << "after a time-out";
}

TEST(MysqlTls, an_error_that_other_code_left_on_the_thread_breaks_no_connection) {
    const MariadbServer own("mariadb-tls");
    const auto options = with_tls(own, SslMode::required);
    const Table table(options);
    // The error matters only if the client has to wait for the reply.
    for (int round = 0; round < 50; ++round) {
        ERR_raise(ERR_LIB_USER, 1);
        ASSERT_EQ(code_or_ok(table.begin(std::to_string(round))), "ok");
    }
    ERR_raise(ERR_LIB_USER, 1);
    EXPECT_EQ(verified(options, table.name()), "ok");
}

TEST(MysqlTls, a_server_without_tls_gets_no_login_when_tls_is_demanded) {
    EXPECT_EQ(verified(with_tls(server(), SslMode::preferred)), "ok");
    auto options = with_tls(server(), SslMode::required);
    options.password = "wrong";
    // MySQL makes a certificate for itself, so there the login is tried and fails.
    EXPECT_EQ(verified(options), server().is_mysql() ? "mysql-login" : "mysql-tls");
}

}  // namespace
