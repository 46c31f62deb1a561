// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "table_lock.hpp"

// `claim: inside` on a real MariaDB. The cases common to both servers are in ../sql.
namespace {

using namespace nebis;
using namespace nebis::test;
using Kind = AtomicReport::Kind;

TEST(MysqlAtomicInside, the_token_is_known_to_the_body_and_nothing_to_others) {
    const AtomicBench bench(server());
    Execution execution(std::make_shared<runtime::ExecutionState>());
    std::uint64_t token = 0;
    const auto report = bench.runner().run(
        bench.inside("k"), execution,
        [&](void* tx) {
            token = execution.fencing_token();
            EXPECT_EQ(execution.attempt(), 1U);
            EXPECT_FALSE(bench.there("k"));
            return bench.place(tx);
        },
        soon());
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.row("k").version, token);
    EXPECT_GT(token, 0U);
}

TEST(MysqlAtomicInside, a_body_that_lets_the_keys_lock_go_is_still_the_only_one) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.inside("k"), [&](void* tx) {
        EXPECT_EQ(sql_error(tx, "DO RELEASE_ALL_LOCKS()"), 0U);
        const auto second = bench.run(bench.inside("k", 2), bench.placing("o2"));
        EXPECT_EQ(second.kind, Kind::found) << "the index decides, after a second";
        EXPECT_EQ(second.begun->kind, BeginOutcome::Kind::in_progress);
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.count(), 1);
}

TEST(MysqlAtomicInside, a_claim_that_waits_for_one_key_holds_up_no_other) {
    const AtomicBench bench(server());
    const auto report = bench.run(bench.inside("k"), [&](void* tx) {
        EXPECT_EQ(sql_error(tx, "DO RELEASE_ALL_LOCKS()"), 0U);
        expect_no_table_lock_while_it_waits(bench.address(), [&] {
            EXPECT_EQ(bench.run(bench.inside("k", 2), bench.placing("o2")).kind, Kind::found);
        });
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::committed);
}

TEST(MysqlAtomicInside, S12_a_foreign_index_is_no_duplicate_and_runs_nothing) {
    const AtomicBench bench(server());
    ForeignMysql(bench.address()).run("ALTER TABLE " + bench.table().name() + " ADD UNIQUE foreign_one (instance)");
    ASSERT_EQ(bench.run(bench.inside("a"), bench.placing()).kind, Kind::committed);
    const auto report = bench.run(bench.inside("b", 2), bench.placing("o2"));
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "mysql-duplicate");
    EXPECT_EQ(bench.count(), 1);
    EXPECT_FALSE(bench.there("b"));
}

TEST(MysqlAtomicInside, a_value_that_does_not_fit_is_refused_whatever_the_servers_mode) {
    MariadbServer own;
    ForeignMysql(own.address()).run("SET GLOBAL sql_mode=''");
    const AtomicBench bench(own);
    auto claim = bench.inside("k");
    const std::string long_one(300, 'x');
    claim.begin.operation = long_one;
    const auto report = bench.run(claim, bench.placing());
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), "mysql-data");
    EXPECT_FALSE(bench.there("k"));
}

// ---- finish_in

class MysqlFinishIn : public testing::Test {
protected:
    MysqlFinishIn() : bench_(server()), how_{.table = bench_.table().name()} {}

    const AtomicBench bench_;
    FinishIn how_;
    const Response done_{200, {}, "done", false};
};

// Without the flag an UPDATE counts the rows that it changed, with it those that it found.
TEST_F(MysqlFinishIn, C43_says_the_same_on_connections_that_count_found_rows_and_on_those_that_do_not) {
    constexpr unsigned long found_rows = 2;  // CLIENT_FOUND_ROWS
    for (const unsigned long flags : {0UL, found_rows}) {
        ForeignMysql own(bench_.address(), flags);
        own.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
        const std::string key = "k" + std::to_string(flags);
        const auto version = bench_.acquire(key);
        own.run("START TRANSACTION");
        own.run("UPDATE " + bench_.table().name() + " SET status = status WHERE trace_id = '" + key + "'");
        ASSERT_EQ(own.run("SELECT ROW_COUNT()"), flags == found_rows ? "1" : "0") << "they do count differently";
        const auto stranger = mysql::finish_in(attempt_at(key, version, 2), own.get(), done_, how_);
        ASSERT_FALSE(stranger);
        EXPECT_EQ(stranger.error().code(), "fenced-off");
        EXPECT_TRUE(mysql::finish_in(attempt_at(key, version), own.get(), done_, how_));
        const auto twice = mysql::finish_in(attempt_at(key, version), own.get(), done_, how_);
        ASSERT_FALSE(twice) << "a row that is final already is no success";
        EXPECT_EQ(twice.error().code(), "fenced-off");
        own.run("COMMIT");
        EXPECT_EQ(bench_.row(key).status, RecordStatus::success);
    }
}

}  // namespace
