// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "faultproxy/fault_proxy.hpp"

#include <future>

// `claim: inside` on a real PostgreSQL. The cases common to both servers are in ../sql.
namespace {

using namespace nebis;
using namespace nebis::test;
using faultproxy::After;
using faultproxy::FaultProxy;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = AtomicReport::Kind;

/// Another process's transaction that has inserted the key of `like` and not ended.
class Holder {
public:
    Holder(const AtomicBench& bench, std::string_view like, const std::string& key) : session_(bench.address()) {
        session_.run("BEGIN");
        session_.run("INSERT INTO " + bench.table().name() +
                     " (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
                     "expire_time, create_time, update_time) SELECT '" +
                     key +
                     "'::bytea, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
                     "expire_time, create_time, update_time FROM " +
                     bench.table().name() + " WHERE trace_id = '" + std::string(like) + "'::bytea");
    }
    void end(const std::string& how) { session_.run(how); }

private:
    ForeignSession session_;
};

TEST(PostgresAtomicInside, S46_begins_runs_and_finishes_in_one_commit) {
    const AtomicBench bench(server());
    Execution execution(std::make_shared<runtime::ExecutionState>());
    std::uint64_t token = 0;
    const auto report = bench.runner().run(
        bench.inside("k"), execution,
        [&](void* tx) {
            token = execution.fencing_token();
            EXPECT_EQ(execution.attempt(), 1U);
            EXPECT_FALSE(bench.there("k")) << "nobody sees it before the commit";
            return bench.place(tx);
        },
        soon());
    EXPECT_EQ(report.kind, Kind::committed) << (report.error ? report.error->text() : "");
    EXPECT_EQ(bench.count(), 1);
    EXPECT_EQ(bench.row("k").status, RecordStatus::success);
    EXPECT_EQ(bench.row("k").response->body, "o1");
    EXPECT_EQ(bench.row("k").version, token);
    EXPECT_GT(token, 0U);
    EXPECT_EQ(bench.table().begin("k", 2)->kind, BeginOutcome::Kind::finished) << "a duplicate replays";
}

TEST(PostgresAtomicInside, one_that_inserts_past_the_locks_is_waited_for_a_bounded_time) {
    const AtomicBench bench(server());
    bench.acquire("model");
    Holder holder(bench, "model", "k");
    auto claim = bench.inside("k", 2);
    claim.lock_wait = milliseconds(100);
    auto report = bench.run(claim, bench.placing());
    ASSERT_EQ(report.kind, Kind::found) << code_of(report);
    EXPECT_EQ(report.begun->kind, BeginOutcome::Kind::in_progress);
    holder.end("COMMIT");
    report = bench.run(claim, bench.placing());
    ASSERT_EQ(report.kind, Kind::found);
    EXPECT_EQ(report.begun->kind, BeginOutcome::Kind::in_progress) << "it is PROCESSING";
    EXPECT_EQ(report.begun->owner, owner_of(1));
    EXPECT_EQ(bench.count(), 0);
}

TEST(PostgresAtomicInside, the_version_lies_above_all_deleted_ones_and_the_retention_counts_from_the_finish) {
    const AtomicBench bench(server());
    constexpr std::uint64_t deleted = std::uint64_t{1} << 60;
    ForeignSession(bench.address())
        .run("INSERT INTO idempotent_meta VALUES ('" + bench.table().name() + "/version_floor', " +
             std::to_string(deleted) + ")");
    const auto claim = bench.inside("k");
    const auto report = bench.run(claim, [&](void* tx) {
        sql_state(tx, "SELECT pg_sleep(0.02)");
        return bench.place(tx);
    });
    ASSERT_EQ(report.kind, Kind::committed);
    const auto row = bench.row("k");
    EXPECT_EQ(row.version, deleted + 1);
    EXPECT_GT(row.update_time, row.create_time);
    EXPECT_EQ(row.expire_time, row.update_time + claim.retention_millis);
}

TEST(PostgresAtomicInside, a_failure_leaves_nothing_and_a_refusal_the_record_alone) {
    const AtomicBench bench(server());
    auto report = bench.run(bench.inside("failed"), [&](void* tx) -> Response {
        bench.place(tx);
        throw std::runtime_error("bug");
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_THROW(std::rethrow_exception(report.failure), std::runtime_error);
    EXPECT_FALSE(bench.there("failed"));
    report = bench.run(bench.inside("refused"), [&](void* tx) -> Response {
        bench.place(tx);
        EXPECT_EQ(sql_state(tx, bench.insert("o1")), "23505");
        throw Rejected("insufficient balance", 402);
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(report.status, RecordStatus::rejected);
    EXPECT_EQ(bench.row("refused").status, RecordStatus::rejected);
    EXPECT_EQ(bench.row("refused").response->body, "insufficient balance");
    EXPECT_EQ(bench.count(), 0);
    EXPECT_EQ(bench.run(bench.inside("failed"), bench.placing()).kind, Kind::committed) << "nothing is left open";
}

TEST(PostgresAtomicInside, S12_a_foreign_constraint_is_no_duplicate_and_takes_the_effect_back) {
    const AtomicBench bench(server());
    ForeignSession(bench.address())
        .run("ALTER TABLE " + bench.table().name() + " ADD CONSTRAINT foreign_one CHECK (status <> 1)");
    auto report = bench.run(bench.inside("k"), bench.placing());
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "postgres-constraint");
    EXPECT_EQ(bench.count(), 0);
    EXPECT_FALSE(bench.there("k"));
}

TEST(PostgresAtomicInside, body_that_ends_the_transaction_itself_has_committed_nothing_and_is_told) {
    const AtomicBench bench(server());
    for (const std::string end :
         {"COMMIT", "ROLLBACK", "COMMIT AND CHAIN", "ROLLBACK AND CHAIN", "ABORT",
          "ROLLBACK AND CHAIN; SAVEPOINT nebis_body", "RELEASE SAVEPOINT nebis_body", "PREPARE TRANSACTION 'x'"}) {
        const auto report = bench.run(bench.inside("k"), [&](void* tx) {
            bench.place(tx, "before");
            sql_state(tx, end);
            sql_state(tx, bench.insert("after"));
            return Response{201, {}, "made", false};
        });
        EXPECT_EQ(report.kind, Kind::rolled_back) << end;
        EXPECT_EQ(code_of(report), "transaction-ended") << end;
        EXPECT_EQ(bench.count(), 0) << end;
        EXPECT_FALSE(bench.there("k")) << end;
    }
    EXPECT_EQ(bench.run(bench.inside("k"), bench.placing()).kind, Kind::committed) << "and the next one may";
}

TEST(PostgresAtomicInside, an_SQL_error_that_the_body_ignores_rolls_back_and_is_told) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.inside("k"), [&](void* tx) {
        bench.place(tx);
        EXPECT_EQ(sql_state(tx, bench.insert("o1")), "23505");
        return Response{201, {}, "made", false};
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "transaction-aborted");
    EXPECT_EQ(bench.count(), 0);
    EXPECT_FALSE(bench.there("k"));
}

TEST(PostgresAtomicInside, F28_deadlock_and_serialization_faults_leave_nothing) {
    const AtomicBench bench(server());
    for (const std::string state : {"40001", "40P01"}) {
        const auto report = bench.run(bench.inside("k"), [&](void* tx) -> Response {
            bench.place(tx);
            EXPECT_EQ(sql_state(tx, "DO $$ BEGIN RAISE SQLSTATE '" + state + "'; END $$"), state);
            throw std::runtime_error(state);
        });
        EXPECT_EQ(report.kind, Kind::rolled_back);
        EXPECT_FALSE(bench.there("k"));
    }
    EXPECT_EQ(bench.count(), 0);
}

TEST(PostgresAtomicInside, F28_terminated_backend_in_the_body_leaves_nothing_and_the_key_may_run_at_once) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.inside("k"), [&](void* tx) {
        const Response response = bench.place(tx);
        bench.terminate(tx);
        return response;
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(report.error->kind(), ErrorKind::unavailable);
    EXPECT_FALSE(bench.there("k"));
    EXPECT_EQ(bench.run(bench.inside("k", 2), bench.placing()).kind, Kind::committed);
    EXPECT_EQ(bench.count(), 1);
}

TEST(PostgresAtomicInside, F27_server_killed_in_the_body_leaves_nothing) {
    PostgresServer own;
    const AtomicBench bench(own);
    const auto report = bench.run(bench.inside("k"), [&](void* tx) {
        const Response response = bench.place(tx);
        own.kill();
        return response;
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    own.start();
    EXPECT_EQ(when_up([&] { return bench.count(); }), 0);
    EXPECT_FALSE(bench.there("k"));
    EXPECT_EQ(bench.run(bench.inside("k", 2), bench.placing()).kind, Kind::committed);
}

TEST(PostgresAtomicInside, F27_server_killed_while_it_commits_is_ambiguous_and_an_insert_tells_that_nothing_happened) {
    PostgresServer own;
    const AtomicBench bench(own);
    ForeignSession(bench.address())
        .run(
            "CREATE FUNCTION dawdle() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(60); RETURN NULL; "
            "END $$; CREATE CONSTRAINT TRIGGER late AFTER INSERT ON " +
            bench.orders() + " DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION dawdle()");
    auto running = std::async(std::launch::async, [&] { return bench.run(bench.inside("k"), bench.placing()); });
    ForeignSession watcher(bench.address());
    EXPECT_TRUE(eventually(
        [&] { return watcher.run("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1"; }));
    // The insert that asks about an ambiguous commit is not fooled by one that is still under way.
    EXPECT_EQ(bench.table().begin("k")->kind, BeginOutcome::Kind::in_progress);
    own.kill();
    EXPECT_EQ(running.get().kind, Kind::ambiguous);
    own.start();
    EXPECT_EQ(when_up([&] { return bench.count(); }), 0);
    EXPECT_TRUE(eventually([&] {
        const auto begun = bench.table().begin("k");
        return begun && begun->kind == BeginOutcome::Kind::acquired;
    }));
}

TEST(PostgresAtomicInside, F5_F27_server_killed_when_it_has_committed_is_ambiguous_and_an_insert_finds_it) {
    PostgresServer own;
    FaultProxy proxy(own.port());
    auto options = own.options();
    options.addresses = {proxy.address()};
    options.statement_timeout = seconds(60);
    const AtomicBench bench(options, own.address());
    auto running = std::async(std::launch::async, [&] {
        return bench.run(
            bench.inside("k"),
            [&](void* tx) {
                proxy.lose_reply_to("commit", After::keep);
                return bench.place(tx);
            },
            in(seconds(60)));
    });
    EXPECT_TRUE(proxy.wait_until([](const faultproxy::Counts& counts) { return counts.lost_replies == 1; }));
    own.kill();
    EXPECT_EQ(running.get().kind, Kind::ambiguous);
    own.start();
    EXPECT_EQ(bench.row("k").status, RecordStatus::success);
    EXPECT_EQ(bench.table().begin("k")->kind, BeginOutcome::Kind::finished);
    EXPECT_EQ(bench.count(), 1);
}

TEST(PostgresAtomicInside, no_attempt_reads_the_whole_table_and_the_body_has_the_servers_own_planner) {
    PostgresServer own;
    ForeignSession watcher(own.address());
    const auto sessions = [&] {
        return watcher.run("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'");
    };
    const std::string alone = sessions();
    std::string table;
    {
        const AtomicBench bench(own);
        table = bench.table().name();
        const auto body = [&](const std::string& id) {
            return [&bench, id](void* tx) {
                EXPECT_EQ(sql_state(tx,
                                    "SELECT 1 / (current_setting('enable_seqscan') = 'on' AND "
                                    "current_setting('plan_cache_mode') = 'auto')::int"),
                          "");
                return bench.place(tx, id);
            };
        };
        // Of a table that is known to be small the server would rather read all, and plan that once for all to come.
        EXPECT_EQ(bench.run(bench.inside("first"), body("first")).kind, Kind::committed);
        watcher.run("ANALYZE " + table);
        constexpr int plans_before_one_is_kept = 5, rounds = plans_before_one_is_kept + 3;
        for (int i = 0; i < rounds; ++i) {
            const std::string key = std::to_string(i);
            auto brief = bench.inside(key);
            brief.retention_millis = -1;
            EXPECT_EQ(bench.run(brief, body(key)).kind, Kind::committed);
            EXPECT_EQ(bench.run(bench.inside(key, 2), body(key + "-anew")).kind, Kind::committed) << "it had expired";
            EXPECT_EQ(bench.run(bench.inside(key, 3), body("none")).kind, Kind::found);
            const std::string before = "before-" + key;
            EXPECT_EQ(bench.run(bench.before(before, bench.acquire(before)), body(before)).kind, Kind::committed);
        }
        EXPECT_EQ(bench.count(), 1 + 3 * rounds);
    }
    // The server adds it up when a session ends.
    ASSERT_TRUE(eventually([&] { return sessions() == alone; }));
    const std::string where = " WHERE relname = '" + table + "'";
    EXPECT_EQ(watcher.run("SELECT seq_scan FROM pg_stat_user_tables" + where),
              watcher.run("SELECT count(*) FROM pg_stat_user_indexes" + where))
        << "each index has read the table once, when it was made";
    EXPECT_EQ(watcher.run("SELECT idx_scan FROM pg_stat_user_indexes WHERE indexrelname = '" + table + "_lease'"), "0")
        << "nor is a key looked for among all leases";
}

}  // namespace
