// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"

#include <future>
#include <thread>

// `claim: inside` and `finish_in`, on both servers.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;
using Kind = AtomicReport::Kind;

class SqlAtomicInside : public OnSql {};

TEST_P(SqlAtomicInside, a_duplicate_finds_what_was_done_and_another_request_a_mismatch) {
    const SqlBench bench(database());
    ASSERT_EQ(bench.run(bench.inside("k"), bench.placing()).kind, Kind::committed);
    bool ran = false;
    const auto body = [&](void* tx) { return ran = true, bench.place(tx, "o2"); };
    auto report = bench.run(bench.inside("k", 2), body);
    ASSERT_EQ(report.kind, Kind::found);
    EXPECT_EQ(report.begun->kind, BeginOutcome::Kind::finished);
    EXPECT_EQ(report.begun->record->response->body, "o1");
    auto other = bench.inside("k", 3);
    other.begin.request_hash.digest.fill(7);
    report = bench.run(other, body);
    ASSERT_EQ(report.kind, Kind::found);
    EXPECT_EQ(report.begun->kind, BeginOutcome::Kind::mismatch);
    EXPECT_FALSE(ran);
    EXPECT_EQ(bench.count(), 1);
}

TEST_P(SqlAtomicInside, a_concurrent_duplicate_waits_for_the_end_and_gets_the_answer_or_the_turn) {
    const SqlBench bench(database());
    const std::string waiting =
        database().either("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory'",
                          "SELECT count(*) FROM information_schema.processlist WHERE state='User lock'");
    for (const bool commits : {true, false}) {
        const std::string key = commits ? "committed" : "rolled-back";
        std::future<AtomicReport> duplicate;
        const auto first = bench.run(bench.inside(key), [&](void* tx) -> Response {
            bench.place(tx, key);
            duplicate = std::async(std::launch::async, [&] {
                return bench.run(bench.inside(key, 2), bench.placing(key + "-second"), in(seconds(20)));
            });
            const auto watcher = database().session();
            EXPECT_TRUE(eventually([&] { return watcher->run(waiting) == "1"; })) << "it waits on the server";
            if (!commits) throw NotExecuted("no stock");
            return Response{201, {}, key, false};
        });
        EXPECT_EQ(first.kind, commits ? Kind::committed : Kind::rolled_back);
        const auto second = duplicate.get();
        EXPECT_EQ(second.kind, commits ? Kind::found : Kind::committed) << code_of(second);
        if (commits) {
            ASSERT_TRUE(second.begun && second.begun->record);
            EXPECT_EQ(second.begun->record->response->body, key);
        } else {
            EXPECT_EQ(bench.row(key).response->body, key + "-second");
        }
    }
    EXPECT_EQ(bench.count(), 2);
}

TEST_P(SqlAtomicInside, a_duplicate_waits_no_longer_than_it_may) {
    const SqlBench bench(database());
    const auto report = bench.run(bench.inside("k"), [&](void* tx) {
        auto impatient = bench.inside("k", 2);
        impatient.lock_wait = milliseconds(100);
        const auto start = steady_clock::now();
        const auto second = bench.run(impatient, bench.placing("o2"));
        EXPECT_GE(steady_clock::now() - start, milliseconds(database().is_mysql() ? 0 : 100)) << "MySQL: whole seconds";
        EXPECT_LT(steady_clock::now() - start, seconds(4));
        EXPECT_EQ(second.kind, Kind::found);
        EXPECT_EQ(second.begun->kind, BeginOutcome::Kind::in_progress);
        // Not by its own patience, but by the deadline of the call.
        const auto again = steady_clock::now();
        const auto third = bench.run(bench.inside("k", 3), bench.placing("o3"), in(seconds(2)));
        EXPECT_LT(steady_clock::now() - again, seconds(2));
        EXPECT_EQ(third.kind, Kind::found);
        // A batch of begins doesn't wait at all.
        EXPECT_EQ(bench.table().begin("k", 4)->kind, BeginOutcome::Kind::in_progress);
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.count(), 1);
}

TEST_P(SqlAtomicInside, a_row_that_a_claim_before_holds_is_in_progress_at_once) {
    const SqlBench bench(database());
    const auto version = bench.acquire("k");
    const auto report = bench.run(bench.before("k", version), [&](void* tx) {
        const auto second = bench.run(bench.inside("k", 2), bench.placing("o2"));
        EXPECT_EQ(second.kind, Kind::found);
        EXPECT_EQ(second.begun->kind, BeginOutcome::Kind::in_progress);
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.count(), 1);
}

TEST_P(SqlAtomicInside, I6_a_finished_row_is_replayed_though_somebody_has_locked_it) {
    const SqlBench bench(database());
    ASSERT_EQ(bench.run(bench.inside("k"), bench.placing()).kind, Kind::committed);
    const auto holder = database().session();
    holder->run("BEGIN");
    holder->run("SELECT 1 FROM " + bench.table().name() + " FOR UPDATE");
    const auto report = bench.run(bench.inside("k", 2), bench.placing("o2"));
    holder->run("ROLLBACK");
    ASSERT_EQ(report.kind, Kind::found);
    ASSERT_EQ(report.begun->kind, BeginOutcome::Kind::finished);
    EXPECT_EQ(report.begun->record->response->body, "o1");
    EXPECT_EQ(bench.count(), 1);
}

TEST_P(SqlAtomicInside, a_begin_that_comes_too_late_runs_nothing) {
    const SqlBench bench(database());
    auto claim = bench.inside("k");
    claim.begin.not_after = 1;
    const auto report = bench.run(claim, bench.placing());
    ASSERT_EQ(report.kind, Kind::found);
    EXPECT_EQ(report.begun->kind, BeginOutcome::Kind::late);
    EXPECT_FALSE(bench.there("k"));
    EXPECT_EQ(bench.count(), 0);
}

TEST_P(SqlAtomicInside, runs_a_failed_key_again_and_lapses_an_abandoned_one) {
    const SqlBench bench(database());
    const Response none;
    auto failed = finish_of("failed", bench.acquire("failed"), none);
    failed.status = RecordStatus::fail;
    ASSERT_TRUE(bench.table().finish(failed)->applied);
    EXPECT_EQ(bench.run(bench.inside("failed", 2), bench.placing()).kind, Kind::committed);
    EXPECT_EQ(bench.row("failed").attempts, 2U);
    EXPECT_EQ(bench.row("failed").status, RecordStatus::success);

    auto dead = begin_of("dead");
    dead.lease_millis = -1;
    ASSERT_EQ(bench.table().begin({dead}).front()->kind, BeginOutcome::Kind::acquired);
    auto claim = bench.inside("dead", 2);
    claim.begin.lapse = true;
    const auto report = bench.run(claim, bench.placing("o2"));
    ASSERT_EQ(report.kind, Kind::found);
    EXPECT_EQ(report.begun->kind, BeginOutcome::Kind::unknown);
    EXPECT_EQ(bench.row("dead").status, RecordStatus::unknown) << "the row was moved, not only the answer";
}

TEST_P(SqlAtomicInside, takes_over_what_a_begin_would_take_over_and_a_refusal_keeps_the_claim) {
    const SqlBench bench(database());
    auto lost = begin_of("unknown");
    lost.lease_millis = -1;
    const auto version = bench.table().begin({lost}).front()->version;
    auto claim = bench.inside("unknown", 2);
    const auto early = bench.run(claim, bench.placing());
    EXPECT_EQ(early.kind, Kind::found) << "not without leave";
    claim.begin.take_over_lease = true;
    const auto report = bench.run(claim, [&](void* tx) -> Response {
        bench.place(tx);
        throw Rejected("no");
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.row("unknown").status, RecordStatus::rejected);
    EXPECT_EQ(bench.row("unknown").owner, owner_of(2));
    EXPECT_GT(bench.row("unknown").version, version);
    EXPECT_EQ(bench.row("unknown").attempts, 2U);
    EXPECT_EQ(bench.count(), 0);

    auto brief = bench.inside("expired", 3);
    brief.retention_millis = -1;
    ASSERT_EQ(bench.run(brief, bench.placing("o2")).kind, Kind::committed);
    const auto first = bench.row("expired").version;
    EXPECT_EQ(bench.run(bench.inside("expired", 4), bench.placing("o3")).kind, Kind::committed);
    EXPECT_EQ(bench.row("expired").attempts, 1U) << "it counts as new";
    EXPECT_GT(bench.row("expired").version, first);
    EXPECT_EQ(bench.row("expired").response->body, "o3");
}

TEST_P(SqlAtomicInside, many_clients_place_each_order_once) {
    const SqlBench bench(database(), {.connections = 16, .connection_wait = seconds(10)});
    constexpr int clients = 16, keys = 20;
    std::atomic<int> committed{0}, odd{0};
    std::vector<std::thread> all;
    for (int client = 0; client < clients; ++client)
        all.emplace_back([&, client] {
            for (int i = 0; i < keys; ++i) {
                const std::string key = "k" + std::to_string(i);
                const auto owner = static_cast<std::uint64_t>(100 + client * keys + i);
                const auto report = bench.run(bench.inside(key, owner), bench.placing(key));
                if (report.kind == Kind::committed)
                    ++committed;
                else if (report.kind != Kind::found || !report.begun->record ||
                         report.begun->record->response->body != key)
                    ++odd;
            }
        });
    for (auto& one : all) one.join();
    EXPECT_EQ(committed, keys);
    EXPECT_EQ(odd, 0);
    EXPECT_EQ(bench.count(), keys);
}

NEBIS_ON_SQL(SqlAtomicInside);

// ---- finish_in

class SqlFinishIn : public OnSql {
protected:
    SqlFinishIn() : bench_(database()), own_(database().session()), how_{.table = bench_.table().name()} {
        isolate("READ COMMITTED");
    }

    /// Sets the isolation level of the transactions that follow.
    void isolate(const std::string& level) {
        own_->run(database().either("SET SESSION CHARACTERISTICS AS", "SET SESSION") + " TRANSACTION ISOLATION LEVEL " +
                  level);
    }

    const SqlBench bench_;
    const std::unique_ptr<SqlSession> own_;
    FinishIn how_;
    const Response done_{200, {}, "done", false};
};

TEST_P(SqlFinishIn, record_goes_with_the_callers_own_transaction) {
    const auto version = bench_.acquire("k");
    own_->run("START TRANSACTION");
    own_->run(bench_.insert("mine"));
    ASSERT_TRUE(own_->finish_in(attempt_at("k", version), done_, how_));
    EXPECT_EQ(bench_.row("k").status, RecordStatus::processing) << "nobody sees it before the commit";
    own_->run("ROLLBACK");
    EXPECT_EQ(bench_.row("k").status, RecordStatus::processing);
    how_.status = RecordStatus::rejected;
    if (postgres()) {
        own_->run("BEGIN; SET LOCAL lock_timeout = 1234");
        own_->run(bench_.insert("mine"));
        ASSERT_TRUE(own_->finish_in(attempt_at("k", version), done_, how_));
        EXPECT_EQ(own_->run("SHOW lock_timeout"), "1234ms");
    } else {
        own_->run("SET autocommit=0,innodb_lock_wait_timeout=7");
        ASSERT_TRUE(own_->finish_in(attempt_at("k", version), done_, how_)) << "it opens the transaction";
        own_->run(bench_.insert("mine"));
        EXPECT_EQ(own_->run("SELECT @@innodb_lock_wait_timeout"), "7");
    }
    own_->run("COMMIT");
    EXPECT_EQ(bench_.row("k").status, RecordStatus::rejected);
    EXPECT_EQ(bench_.row("k").response->body, "done");
    EXPECT_EQ(bench_.count(), 1);
}

TEST_P(SqlFinishIn, refuses_without_transaction_at_another_isolation_when_fenced_off_and_another_status) {
    const auto version = bench_.acquire("k");
    const auto code = [&](const Execution& execution) {
        const auto done = own_->finish_in(execution, done_, how_);
        return done ? std::string("done") : done.error().code();
    };
    EXPECT_EQ(code(attempt_at("k", version)), "no-transaction");
    if (!postgres()) isolate("REPEATABLE READ");
    own_->run(database().either("BEGIN ISOLATION LEVEL REPEATABLE READ", "START TRANSACTION"));
    EXPECT_EQ(code(attempt_at("k", version)), "isolation-level");
    own_->run("ROLLBACK");
    isolate("READ COMMITTED");
    own_->run("START TRANSACTION");
    EXPECT_EQ(code(attempt_at("k", version + 1)), "fenced-off");
    EXPECT_EQ(code(attempt_at("k", version, 2)), "fenced-off");
    how_.status = RecordStatus::fail;
    EXPECT_EQ(code(attempt_at("k", version)), "finish-status");
    if (postgres()) {  // an error aborts the whole transaction
        how_.status = RecordStatus::success;
        EXPECT_THROW(own_->run("SELECT 1/0"), std::runtime_error);
        EXPECT_EQ(code(attempt_at("k", version)), "no-transaction");
    }
    EXPECT_EQ(bench_.row("k").status, RecordStatus::processing);
}

TEST_P(SqlFinishIn, a_row_that_somebody_holds_is_waited_for_a_bounded_time) {
    const auto version = bench_.acquire("k");
    const auto holder = database().session();
    holder->run("START TRANSACTION");
    holder->run("SELECT 1 FROM " + bench_.table().name() + " FOR UPDATE");
    own_->run("START TRANSACTION");
    const auto start = steady_clock::now();
    const auto held = own_->finish_in(attempt_at("k", version), done_, how_);
    ASSERT_FALSE(held);
    EXPECT_EQ(held.error().kind(), ErrorKind::overloaded);
    EXPECT_LT(steady_clock::now() - start, seconds(5));
}

NEBIS_ON_SQL(SqlFinishIn);

}  // namespace
