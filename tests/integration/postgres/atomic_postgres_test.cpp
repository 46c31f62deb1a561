// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "nebis/nebis.hpp"

#include <future>

// The rules of `atomic` that are specific to PostgreSQL. The common ones are in ../sql.
namespace {

using namespace nebis;
using namespace nebis::test;
using Kind = AtomicReport::Kind;

// ---- claim before

TEST(PostgresAtomic, body_that_ends_the_transaction_itself_has_committed_nothing_and_is_told) {
    const AtomicBench bench(server());
    const auto version = bench.acquire("k");
    for (const std::string end : {"COMMIT", "ROLLBACK", "COMMIT AND CHAIN", "ROLLBACK AND CHAIN", "ROLLBACK; BEGIN",
                                  "ABORT", "ROLLBACK AND CHAIN; SAVEPOINT nebis_body", "RELEASE SAVEPOINT nebis_body",
                                  "PREPARE TRANSACTION 'x'", "CLOSE ALL"}) {
        const auto report = bench.run(bench.before("k", version), [&](void* tx) {
            bench.place(tx, "before");
            sql_state(tx, end);
            sql_state(tx, bench.insert("after"));
            return Response{201, {}, "made", false};
        });
        EXPECT_EQ(report.kind, Kind::rolled_back) << end;
        // After a BEGIN of its own, its write was refused: that is what is seen first.
        EXPECT_EQ(code_of(report), end == "ROLLBACK; BEGIN" ? "transaction-aborted" : "transaction-ended") << end;
        EXPECT_EQ(bench.count(), 0) << end;
        EXPECT_EQ(bench.row("k").status, RecordStatus::processing) << end;
    }
    EXPECT_EQ(bench.run(bench.before("k", version), bench.placing()).kind, Kind::committed) << "and the next one may";
}

TEST(PostgresAtomic, a_refusal_after_the_body_ended_the_transaction_is_not_on_record) {
    const AtomicBench bench(server());
    const auto version = bench.acquire("k");
    const auto report = bench.run(bench.before("k", version), [&](void* tx) -> Response {
        EXPECT_EQ(sql_state(tx, "COMMIT"), "42704");
        EXPECT_EQ(sql_state(tx, bench.insert("after")), "25006");
        throw Rejected("no");
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "transaction-ended");
    EXPECT_EQ(bench.row("k").status, RecordStatus::processing);
}

TEST(PostgresAtomic, an_SQL_error_that_the_body_ignores_rolls_back_and_is_told) {
    const AtomicBench bench(server());
    const auto version = bench.acquire("k");
    const auto report = bench.run(bench.before("k", version), [&](void* tx) {
        bench.place(tx);
        EXPECT_EQ(sql_state(tx, bench.insert("o1")), "23505");
        EXPECT_EQ(sql_state(tx, bench.insert("o2")), "25P02");
        return Response{201, {}, "made", false};
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "transaction-aborted");
    EXPECT_EQ(bench.count(), 0);
}

TEST(PostgresAtomic, a_savepoint_of_the_bodys_own_gets_over_an_error) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.before("k", bench.acquire("k")), [&](void* tx) {
        bench.place(tx);
        sql_state(tx, "SAVEPOINT mine");
        EXPECT_EQ(sql_state(tx, bench.insert("o1")), "23505");
        EXPECT_EQ(sql_state(tx, "ROLLBACK TO mine"), "");
        return bench.place(tx, "o2");
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.count(), 2);
}

TEST(PostgresAtomic, F28_deadlock_and_serialization_faults_in_the_body_did_not_happen) {
    const AtomicBench bench(server());
    const auto version = bench.acquire("k");
    for (const std::string state : {"40001", "40P01"}) {
        const auto report = bench.run(bench.before("k", version), [&](void* tx) -> Response {
            bench.place(tx);
            EXPECT_EQ(sql_state(tx, "DO $$ BEGIN RAISE SQLSTATE '" + state + "'; END $$"), state);
            throw std::runtime_error(state);
        });
        EXPECT_EQ(report.kind, Kind::rolled_back);
        EXPECT_TRUE(report.failure);
        EXPECT_EQ(bench.count(), 0);
    }
    // At the commit: what a deferred check says of the business's own.
    ForeignSession(bench.address())
        .run("CREATE FUNCTION " + bench.orders() +
             "_f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '40001'; END $$; "
             "CREATE CONSTRAINT TRIGGER late AFTER INSERT ON " +
             bench.orders() + " DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION " + bench.orders() +
             "_f()");
    const auto report = bench.run(bench.before("k", version), bench.placing());
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "postgres-serialization");
    EXPECT_EQ(bench.count(), 0);
    EXPECT_EQ(bench.row("k").status, RecordStatus::processing);
}

TEST(PostgresAtomic, body_that_leaves_a_query_under_way_has_committed_nothing) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.before("k", bench.acquire("k")), [&](void* tx) {
        const Response response = bench.place(tx);
        EXPECT_EQ(PQsendQuery(static_cast<PGconn*>(tx), "COMMIT"), 1);
        return response;
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "transaction-lost");
    EXPECT_EQ(bench.count(), 0);
}

TEST(PostgresAtomic, F28_terminated_backend_in_the_body_rolls_back_and_the_next_gets_another) {
    const AtomicBench bench(server());
    const auto version = bench.acquire("k");
    const auto report = bench.run(bench.before("k", version), [&](void* tx) {
        const Response response = bench.place(tx);
        bench.terminate(tx);
        return response;
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(report.error->kind(), ErrorKind::unavailable);
    EXPECT_EQ(bench.count(), 0);
    EXPECT_EQ(bench.run(bench.before("k", version), bench.placing()).kind, Kind::committed);
}

TEST(PostgresAtomic, F27_server_killed_while_it_commits_is_ambiguous_and_a_write_tells_that_nothing_happened) {
    PostgresServer own;
    const AtomicBench bench(own);
    const auto version = bench.acquire("k");
    ForeignSession(bench.address())
        .run(
            "CREATE FUNCTION dawdle() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(60); RETURN NULL; "
            "END $$; CREATE CONSTRAINT TRIGGER late AFTER INSERT ON " +
            bench.orders() + " DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION dawdle()");
    auto running =
        std::async(std::launch::async, [&] { return bench.run(bench.before("k", version), bench.placing()); });
    ForeignSession watcher(bench.address());
    EXPECT_TRUE(eventually(
        [&] { return watcher.run("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1"; }));
    own.kill();
    EXPECT_EQ(running.get().kind, Kind::ambiguous);
    own.start();
    EXPECT_EQ(bench.row("k").status, RecordStatus::processing);
    const Response none;
    auto disprove = finish_of("k", version, none);
    disprove.status = RecordStatus::fail;
    EXPECT_TRUE(bench.table().finish(disprove)->applied);
    EXPECT_EQ(bench.count(), 0);
}

TEST(PostgresAtomic, rights_on_rows_are_all_that_it_needs) {
    PostgresServer own;
    const AtomicBench bench(own);
    const auto version = bench.acquire("k");
    ForeignSession foreign(own.address());
    foreign.run(nebis::test::create_login("clerk") +
                "; REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC; GRANT SELECT, INSERT, UPDATE, "
                "DELETE ON ALL TABLES IN SCHEMA public TO clerk");
    auto options = own.options();
    nebis::test::log_in_as(options, "clerk");
    Execution execution(std::make_shared<runtime::ExecutionState>());
    const auto report = postgres::runner(postgres::Database(options))
                            ->run(bench.before("k", version), execution, bench.placing(), soon());
    EXPECT_EQ(report.kind, Kind::committed) << code_of(report);
    EXPECT_EQ(bench.count(), 1);
}

TEST(PostgresAtomic, a_body_may_have_all_constraints_checked_at_once) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.before("k", bench.acquire("k")), [&](void* tx) {
        EXPECT_EQ(sql_state(tx, "SET CONSTRAINTS ALL IMMEDIATE"), "");
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::committed);
}

TEST(PostgresAtomic, a_check_at_the_commit_has_the_servers_own_planner_and_its_division_by_zero_is_no_fence) {
    const AtomicBench bench(server());
    ForeignSession(bench.address())
        .run("CREATE FUNCTION " + bench.orders() +
             "_f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM 1 / (current_setting('enable_seqscan') = "
             "NEW.id)::int; RETURN NULL; END $$; CREATE CONSTRAINT TRIGGER late AFTER INSERT ON " +
             bench.orders() + " DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION " + bench.orders() +
             "_f()");
    const auto claim = bench.before("k", bench.acquire("k"));
    EXPECT_EQ(bench.run(claim, bench.placing("off")).kind, Kind::rolled_back);
    EXPECT_EQ(bench.run(claim, bench.placing("on")).kind, Kind::committed);
}

TEST(PostgresAtomic, a_held_row_is_waited_for_briefly_whatever_an_earlier_body_has_set) {
    const AtomicBench bench(server());
    const auto first = bench.run(bench.before("first", bench.acquire("first")), [&](void* tx) {
        EXPECT_EQ(sql_state(tx, "SELECT 1 / (current_setting('lock_timeout') = '0')::int"), "");
        EXPECT_EQ(sql_state(tx, "SET lock_timeout = 0; SET statement_timeout = 0"), "");
        return bench.place(tx);
    });
    ASSERT_EQ(first.kind, Kind::committed);
    const auto claim = bench.before("k", bench.acquire("k"));
    ForeignSession holder(bench.address());
    holder.run("BEGIN; SELECT 1 FROM " + bench.table().name() + " FOR UPDATE");
    EXPECT_EQ(code_of(bench.run(claim, bench.placing("o2"))), "postgres-lock-timeout");
}

}  // namespace
