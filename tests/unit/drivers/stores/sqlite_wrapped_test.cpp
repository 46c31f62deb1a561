// SPDX-License-Identifier: Apache-2.0
#include "nebis/nebis.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "support/held_key_cases.hpp"
#include "support/planted.hpp"
#include "support/sqlite_bench.hpp"

#include <gmock/gmock.h>

#include <future>

// Functions whose effect and record are one transaction: `engine.idempotent(policy, args, nebis::sqlite::atomic(…))`.
namespace {

using namespace nebis;
using namespace nebis::test;

class SqliteWrapped : public SqliteTest {
protected:
    Engine engine(const std::string& configuration = {}) {
        OpenOptions options;
        options.use_environment = false;
        return Engine::make(
                   {.store = store_, .configuration = configuration, .options = options, .log = nebis::test::quiet_log})
            .value();
    }
    /// Places the order and fails afterwards when it is told to.
    auto placing() {
        return sqlite::atomic(database_, [this](const std::string& id, bool fail, sqlite3* tx, Execution& execution) {
            ++runs_;
            insert(tx, id);
            if (fail) throw Rejected("no stock");
            return id + " by attempt " + std::to_string(execution.attempt());
        });
    }
    static void insert(sqlite3* tx, const std::string& id) {
        if (sqlite3_exec(tx, ("INSERT INTO orders (id) VALUES ('" + id + "')").c_str(), nullptr, nullptr, nullptr) !=
            SQLITE_OK)
            throw std::runtime_error(sqlite3_errmsg(tx));
    }
    std::atomic<int> runs_{0};
};

TEST_F(SqliteWrapped, an_unknown_outcome_holds_the_key_with_either_claim) {
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const HeldKeyCases cases(store_, sqlite::runner(database_), claim);
        cases.lasts_until_settled("written", [](void* tx) { insert(static_cast<sqlite3*>(tx), "a"); });
        cases.lasts_until_settled(
            "ended", [](void* tx) { sqlite3_exec(static_cast<sqlite3*>(tx), "ROLLBACK", nullptr, nullptr, nullptr); });
        cases.follows_on_unknown();
        cases.ordinary_failure_frees_the_key();
        cases.leaves_no_gap_after_the_transaction();
    }
    EXPECT_EQ(orders(), 0);
}

TEST_F(SqliteWrapped, a_body_that_stops_at_the_end_of_its_lease_frees_the_key) {
    const Engine with = engine("nebis: {idempotent: {budget-millis: 9000}}");
    const auto body = [](int id, sqlite3*, Execution& execution) {
        if (execution.attempt() == 1) execution.state()->lose();
        execution.check();
        return id;
    };
    const auto slow = with.idempotent({.operation = "slow", .key = "#id"}, args("id"), sqlite::atomic(database_, body));
    EXPECT_THROW(slow(1), OutcomeUnknown);
    EXPECT_EQ(slow(1), 1);
}

TEST_F(SqliteWrapped, an_atomic_step_with_an_unknown_outcome_does_not_run_again) {
    const Engine with = engine("nebis: {idempotent: {budget-millis: 9000}}");
    Policy checkout{.operation = "checkout", .key = "#id"};
    checkout.steps = {"charge"};
    const auto charge = with.step(checkout, {.operation = "charge"}, sqlite::atomic(database_, [this](sqlite3*) -> int {
                                      ++runs_;
                                      throw OutcomeUnknown("the bank did not answer");
                                  }));
    const auto order =
        with.idempotent(checkout, args("id"), [&](int, Execution& parent) { return charge.of(parent, "card")(); });
    for (int i = 0; i < 3; ++i) EXPECT_THROW(order(1), OutcomeUnknown);
    EXPECT_EQ(runs_.load(), 1);
}

TEST_F(SqliteWrapped, S46_an_atomic_body_keeps_its_signature_and_needs_no_mode) {
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const std::string id = claim == Claim::before ? "before" : "inside";
        const int placed = orders();
        const Engine with = engine();
        const auto place =
            with.idempotent({.operation = "place " + id, .key = "#id", .claim = claim}, args("id", "fail"), placing());
        static_assert(std::is_same_v<decltype(place("a", false)), std::string>);
        EXPECT_EQ(place.operation().mode(), Mode::atomic);
        EXPECT_EQ(place(id, false), id + " by attempt 1");
        EXPECT_EQ(place(id, false), id + " by attempt 1");
        EXPECT_THROW(place(id + "2", true), Rejected);
        EXPECT_THROW(place(id + "2", true), Rejected);
        std::promise<std::string> later;
        place.async(
            inline_executor(), [&](Called<std::string> called) { later.set_value(called.value.value()); }, id + "3",
            false);
        EXPECT_EQ(later.get_future().get(), id + "3 by attempt 1");
        EXPECT_EQ(orders(), placed + 2) << "the refused one was taken back";
    }
    EXPECT_EQ(runs_.load(), 6);

    const Engine with = engine();
    const auto bare = with.idempotent({.operation = "bare", .key = "#id"}, args("id"),
                                      sqlite::atomic(database_, [](std::string id, sqlite3* tx) { insert(tx, id); }));
    bare("bare");
    bare("bare");
    EXPECT_EQ(orders(), 5);
}

TEST_F(SqliteWrapped, S49_a_batch_gives_each_item_a_transaction_of_its_own) {
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const std::string id = claim == Claim::before ? "before" : "inside";
        const int placed = orders();
        const Engine with = engine();
        const auto place =
            with.idempotent({.operation = "place " + id, .key = "#id", .claim = claim}, args("id", "fail"), placing());
        const auto all =
            place.batch({{id + "1", false}, {id + "2", true}, {id + "3", false}, {id + "1", false}, {id + "4", false}});
        ASSERT_EQ(all.size(), 5U);
        EXPECT_EQ(all[0].value, id + "1 by attempt 1");
        EXPECT_TRUE(all[1].answer.rejected);
        EXPECT_EQ(all[2].value, id + "3 by attempt 1");
        EXPECT_EQ(all[3].value, all[0].value);
        EXPECT_EQ(all[4].value, id + "4 by attempt 1");
        EXPECT_EQ(orders(), placed + 3);
    }
    EXPECT_EQ(runs_.load(), 8);
}

TEST_F(SqliteWrapped, another_mode_or_database_is_refused_when_it_is_wrapped) {
    const auto refusal = [this](const std::string& configuration, Policy policy) -> std::string {
        try {
            (void)engine(configuration).idempotent(policy, args("id", "fail"), placing());
        } catch (const IdempotentException& refused) {
            EXPECT_EQ(refused.error().kind(), ErrorKind::misconfigured);
            return refused.what();
        }
        return "taken";
    };
    const Policy policy{.operation = "place", .key = "#id"};
    EXPECT_EQ(refusal("nebis: {idempotent: {mode: execute}}", policy), "taken")
        << "what is said for all operations gives way to what this one is";
    Policy other = policy;
    other.mode = Mode::execute;
    EXPECT_THAT(refusal({}, other),
                testing::StartsWith("operation 'place': the handler of operation 'place' is bound"));
    EXPECT_THAT(refusal("nebis:\n  idempotent: {operations: {place: {mode: execute}}}", policy),
                testing::AllOf(testing::StartsWith("configuration:2:"), testing::HasSubstr("set mode: atomic")));

    const sqlite::Database elsewhere(folder_.file("else.db"));
    EXPECT_THROW((void)engine().idempotent({.operation = "far", .key = "#id"}, args("id"),
                                           sqlite::atomic(elsewhere, [](int, sqlite3*) {})),
                 IdempotentException);
    EXPECT_EQ(runs_.load(), 0);
}

}  // namespace
