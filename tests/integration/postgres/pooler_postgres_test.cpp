// SPDX-License-Identifier: Apache-2.0
#include "../migrate/article.hpp"
#include "deployment.hpp"
#include "nebis/migrate.hpp"
#include "nebis/split.hpp"

#include <gmock/gmock.h>

// The store behind a real PgBouncer in transaction mode.
namespace {

using namespace nebis;
using namespace nebis::test;
using testing::HasSubstr;

constexpr const char* backend = "postgres-pgbouncer-server";

PostgresServer& pooled_server() {
    static PostgresServer one("postgres-pgbouncer");
    return one;
}

/// What the next client finds in the only server session of the database `single`. PgBouncer itself sets
/// `application_name` for each client that has one.
std::string state_of_shared_session() {
    return ForeignSession(pooled_server().address(), "app", "single")
        .run(
            "SELECT concat_ws(' | ', pg_backend_pid(), current_user, "
            "(SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings WHERE name NOT LIKE "
            "'%.%' AND name <> 'application_name'), "
            "(SELECT string_agg(name, ' ') FROM pg_prepared_statements), (SELECT string_agg(name, ' ') FROM "
            "pg_cursors), (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()))");
}

Drivers postgres_drivers() {
    Drivers drivers;
    postgres::add_to(drivers);
    return drivers;
}

DriverSettings pooled_settings(const std::string& table) {
    return {"primary",
            table,
            {{"address", pooled_server().address()},
             {"username", "app"},
             {"password", "app-secret"},
             {"connect-timeout-millis", "10000"}}};
}

TEST(PgBouncer, nothing_leaks_to_the_next_client) {
    const std::string before = state_of_shared_session();
    auto options = pooled_server().options();
    options.database = "single";
    options.archive.enabled = true;
    const AtomicBench bench(options, pooled_server().address(backend));
    const Table& table = bench.table();
    EXPECT_EQ(error_text(table.store().verify(soon())), "ok");
    EXPECT_EQ(state_of_shared_session(), before) << "after start-up";

    const Response response = created();
    auto failure = finish_of("retried", bench.acquire("retried"), response);
    failure.status = RecordStatus::fail;
    EXPECT_TRUE(table.finish(failure).value().applied);
    EXPECT_EQ(table.begin("retried", 2).value().kind, BeginOutcome::Kind::acquired);
    EXPECT_EQ(error_text(table.session().clean({.limit = 10}, soon())), "ok");
    EXPECT_EQ(state_of_shared_session(), before) << "after batches and upkeep";

    EXPECT_EQ(bench.run(bench.before("a", bench.acquire("a")), bench.placing("a")).kind, AtomicReport::Kind::committed);
    EXPECT_EQ(bench.run(bench.inside("b"), bench.placing("b")).kind, AtomicReport::Kind::committed);
    EXPECT_EQ(bench.run(bench.inside("b", 2), bench.placing("b")).kind, AtomicReport::Kind::found);
    const auto fails = [&](void* transaction) -> Response {
        bench.place(transaction, "c");
        throw NotExecuted("no stock");
    };
    EXPECT_EQ(bench.run(bench.inside("c"), fails).kind, AtomicReport::Kind::rolled_back);
    EXPECT_FALSE(bench.there("c"));
    EXPECT_EQ(bench.count(), 2);
    EXPECT_EQ(state_of_shared_session(), before) << "after atomic";

    const Deployment deployment(pooled_server().address(), table.name(), "username: app, database: single");
    EXPECT_EQ(deployment.command({"doctor"}).code, 0);
    EXPECT_EQ(deployment.command({"migrate", "status"}).code, 0);
    EXPECT_EQ(state_of_shared_session(), before) << "after doctor and migrate status";
}

TEST(PgBouncer, every_transaction_has_the_pinned_settings_whatever_the_role_says) {
    PostgresServer own("postgres-pgbouncer");
    ForeignSession admin(own.address(backend));
    admin.run(
        "ALTER ROLE app SET synchronous_commit = off; ALTER ROLE app SET default_transaction_isolation = serializable");
    const AtomicBench bench(own.options(), own.address(backend));
    admin.run(
        "CREATE TABLE seen (settings text); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT "
        "INTO seen VALUES (current_setting('synchronous_commit') || ', ' || current_setting('transaction_isolation')); "
        "RETURN NULL; END $$; CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT OR UPDATE ON " +
        bench.table().name() + " INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()");
    const Response response = created();
    EXPECT_TRUE(bench.table().finish(finish_of("a", bench.acquire("a"), response)).value().applied);
    EXPECT_EQ(bench.run(bench.before("b", bench.acquire("b")), bench.placing("b")).kind, AtomicReport::Kind::committed);
    EXPECT_EQ(bench.run(bench.inside("c"), bench.placing("c")).kind, AtomicReport::Kind::committed);
    own.kill(backend);
    own.start(backend);
    ForeignSession after(own.address(backend));
    EXPECT_EQ(after.run("SELECT count(*) || ' ' || string_agg(DISTINCT settings, '; ') FROM seen"),
              "6 on, read committed");
    EXPECT_EQ(after.run("SELECT count(*) FROM " + bench.table().name() + " WHERE status = 1"), "3");
}

TEST(PgBouncer, an_engine_runs_each_key_once_while_server_sessions_are_replaced) {
    const std::string table = Table::fresh_name();
    pooled_server().worker_options(table);
    const Engine engine = Deployment(pooled_server().address(), table, "username: worker").start().value();
    int runs = 0;
    const Handler plain([&](const Request&, Execution&) { return ++runs, created(); });
    const Handler atomic = Handler::atomic(postgres::runner(postgres::Database::open(engine).value()),
                                           [&](const Request&, void*, Execution&) { return ++runs, created(); });
    for (const std::string round : {"1", "2"}) {
        for (const Outcome expected : {Outcome::fresh, Outcome::replayed}) {
            EXPECT_EQ(send_order(engine, "plain-" + round, plain).outcome, expected);
            EXPECT_EQ(send_order(engine, "atomic-" + round, atomic).outcome, expected);
        }
        ForeignSession(pooled_server().address(backend))
            .run(
                "SELECT count(pg_terminate_backend(pid, 10000)) FROM pg_stat_activity WHERE usename = 'worker' AND "
                "state = 'idle'");
    }
    EXPECT_EQ(runs, 4);
}

TEST(PgBouncer, a_refused_row_harms_neither_its_batch_nor_the_connection) {
    const Table table(pooled_server().options());
    ForeignSession(pooled_server().address(backend))
        .run("ALTER TABLE " + table.name() + " ADD CHECK (trace_id <> 'bad')");
    const auto begun = table.begin({begin_of("bad"), begin_of("good")});
    ASSERT_FALSE(begun[0]);
    EXPECT_EQ(begun[0].error().code(), "postgres-constraint");
    EXPECT_EQ(begun[1].value().kind, BeginOutcome::Kind::acquired);
}

TEST(PgBouncer, a_body_that_leaves_its_transaction_does_not_run_again) {
    const AtomicBench bench(pooled_server().options(), pooled_server().address(backend));
    for (const std::string claim : {"before", "inside"}) {
        const Engine engine = Deployment(pooled_server().address(), bench.table().name(), "username: app",
                                         ", service: leaving, operations: {order: {claim: " + claim + "}}")
                                  .start()
                                  .value();
        for (const std::string end : {"COMMIT", "ROLLBACK", "ROLLBACK AND CHAIN"}) {
            for (const bool throws : {false, true}) {
                int runs = 0;
                const std::string key = Table::fresh_name();
                const Handler handler = Handler::atomic(postgres::runner(bench.database()),
                                                        [&](const Request&, void* transaction, Execution&) {
                                                            ++runs;
                                                            sql_state(transaction, end);
                                                            sql_state(transaction, bench.insert(key));
                                                            if (throws) throw NotExecuted("no stock");
                                                            return created();
                                                        });
                EXPECT_TRUE(send_order(engine, key, handler).failure) << claim << ", " << end;
                EXPECT_FALSE(send_order(engine, key, handler).handler_ran) << claim << ", " << end;
                EXPECT_EQ(runs, 1) << claim << ", " << end;
            }
        }
    }
    EXPECT_EQ(ForeignSession(bench.address()).run("SELECT count(*) FROM " + bench.table().name() + " WHERE status = 4"),
              "12");
}

TEST(PgBouncer, migrate_takes_over_a_table_under_its_lock_and_leaves_no_lock) {
    ForeignSession owner(pooled_server().address(backend), "app");
    owner.run(article_table("by_hand") + "; " + article_rows("by_hand"));
    const auto migrations = postgres_drivers().migrations.at("postgres")(pooled_settings("by_hand")).value();
    std::vector<std::string> rivals;
    MigrateOptions options;
    options.done = [&](const SchemaStep&) {
        const auto rival = migrations->up({.lock_wait = std::chrono::milliseconds(1)}, soon());
        rivals.push_back(rival ? "not locked" : rival.error().code());
    };
    ASSERT_EQ(error_text(migrations->up(options, in(std::chrono::seconds(60)))), "ok");
    EXPECT_THAT(rivals, testing::AllOf(testing::Not(testing::IsEmpty()), testing::Each("schema-lock")));
    const Ended doctor = Deployment(pooled_server().address(), "by_hand", "username: app").command({"doctor"});
    EXPECT_THAT(doctor.out, HasSubstr("ok: 5 records")) << doctor.err;
    EXPECT_EQ(migrations->down(5, {}, soon()).value(), 5);
    EXPECT_TRUE(
        eventually([&] { return owner.run("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") == "0"; }));
}

TEST(PgBouncer, a_split_writes_to_a_closed_table_and_other_clients_cannot) {
    const Table source(pooled_server().options()), target(pooled_server().options());
    ASSERT_TRUE(source.begin("moved"));
    const Record row = source.find("moved").value().record.value_or(Record{});
    const auto shard = postgres_drivers().shard_tables.at("postgres")(pooled_settings(target.name())).value();
    ASSERT_EQ(error_text(shard->note_changes({1, 2}, soon())), "ok");
    ASSERT_EQ(error_text(shard->close(soon())), "ok");
    EXPECT_EQ(error_text(shard->put({&row, 1}, soon())), "ok");
    for (int session = 0; session < 8; ++session) {
        const auto begun = target.begin("other");
        ASSERT_FALSE(begun);
        EXPECT_EQ(begun.error().code(), shard_closed);
    }
    ForeignSession admin(pooled_server().address(backend));
    const std::string locks = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 2";
    EXPECT_EQ(admin.run(locks), "1");
    EXPECT_EQ(error_text(shard->forget_changes(soon())), "ok");
    EXPECT_EQ(admin.run(locks), "0");
}

}  // namespace
