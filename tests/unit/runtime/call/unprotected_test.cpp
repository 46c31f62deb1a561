// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/circuit_breaker.hpp"
#include "support/eventually.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/scrape.hpp"
#include "unit/runtime/support.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>

/// `on-store-failure: allow` is for a store that is away. Whatever else keeps a request from its record is no reason to
/// run it without one.
namespace nebis {
namespace {

using namespace testkit;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

struct Unprotected : testing::Test {
    std::shared_ptr<FaultyStore> store = std::make_shared<FaultyStore>(memory::store());
    Counting counting;

    Engine engine(const std::string& more) {
        return engine_on(store,
                         "nebis: {idempotent: {local-cache-millis: 0, on-store-failure: allow, breaker: {failures: 1, "
                         "open-millis: 60000}, " +
                             more + "}}",
                         {}, false);
    }
    Answer ask(const Engine& engine, const std::string& key = "k") {
        return engine.run(engine.operation(policy_of("order")).value(), request_with(key), counting.handler());
    }
    void refused(const Answer& answer) {
        EXPECT_EQ(answer.outcome, Outcome::unavailable);
        EXPECT_EQ(counting.count(), 0);
    }
};

TEST_F(Unprotected, not_when_the_store_says_not_now) {
    const Engine e = engine("budget-millis: 2000");
    store->next("begin", Fault::busy);
    refused(ask(e));
    EXPECT_EQ(ask(e).outcome, Outcome::fresh);
}

TEST_F(Unprotected, not_when_the_queue_is_full_or_too_slow) {
    const Engine e = engine("budget-millis: 400, lock-expire-millis: 60000, limits: {queue-max: 1}");
    const Operation order = e.operation(policy_of("order")).value(), patient = [&] {
        Policy policy = policy_of("patient");
        policy.budget = milliseconds(20'000);
        return e.operation(policy).value();
    }();
    store->next("begin", Fault::hang);
    auto first =
        std::async(std::launch::async, [&] { return e.run(patient, request_with("first"), Counting().handler()); });
    ASSERT_TRUE(store->wait_hanging(1));
    auto second = std::async(std::launch::async, [&] { return ask(e, "second"); });
    EXPECT_TRUE(test::eventually([&] { return Scrape(e.metrics())["nebis_queue_depth{store=\"primary\"}"] == 1; }));
    refused(ask(e, "third"));
    refused(second.get());
    store->release();
    EXPECT_EQ(first.get().outcome, Outcome::fresh);
}

TEST_F(Unprotected, not_when_the_row_was_written_under_a_scheme_of_a_later_release) {
    const Engine e = engine("budget-millis: 2000");
    BeginRequest later;
    later.trace_id = "||order|k";
    later.operation = "order";
    later.owner.bytes[0] = 1;
    later.request_hash.scheme = 99;
    later.lease_millis = later.retention_millis = 60'000;
    Result<BeginOutcome> begun = BeginOutcome{};
    const Deadline soon = steady_clock::now() + std::chrono::seconds(10);
    store->open(soon).value()->begin({&later, 1}, {&begun, 1}, soon);
    ASSERT_EQ(begun->kind, BeginOutcome::Kind::acquired);
    refused(ask(e));
}

/// As when the machine was moved: the call ends long after its time.
TEST_F(Unprotected, not_when_this_process_slept_and_its_breaker_stays_closed) {
    const Engine e = engine("budget-millis: 100");
    store->script([&](const std::string& called) {
        if (called != "begin") return Fault::none;
        std::this_thread::sleep_for(milliseconds(400));
        return Fault::refuse;
    });
    refused(ask(e));
    store->script({});
    EXPECT_EQ(ask(e).outcome, Outcome::fresh);
    EXPECT_EQ(counting.count(), 1);
}

/// Its first failure looks like a pause of this process; those after it are noticed in time.
TEST_F(Unprotected, yes_once_a_driver_that_keeps_no_deadline_has_failed_again) {
    // The breaker stays open, so what is left of the calls before can't be tidied up: nobody waits for that here.
    const Engine e = engine("budget-millis: 100, limits: {drain-timeout-millis: 100}");
    store->script([](const std::string& called) {
        if (called != "begin") return Fault::none;
        std::this_thread::sleep_for(milliseconds(400));
        return Fault::refuse;
    });
    int asked = 0;
    EXPECT_TRUE(test::eventually([&] { return ask(e, std::to_string(++asked)).unprotected; }));
    EXPECT_LE(asked, 5);
}

TEST_F(Unprotected, not_because_a_caller_gave_up_before_the_store_had_answered) {
    const Engine e = engine("budget-millis: 1000, lock-expire-millis: 60000");
    store->next("begin", Fault::hang);
    std::promise<Answer> first;
    e.run_async(e.operation(policy_of("order")).value(), request_with("first"), counting.handler(), inline_executor(),
                [&](Answer answer) { first.set_value(std::move(answer)); });
    refused(first.get_future().get());
    refused(ask(e, "second"));
    store->release();
}

TEST_F(Unprotected, not_after_a_purge_that_met_a_locked_row) {
    const Engine e = engine("budget-millis: 2000");
    EXPECT_EQ(ask(e).outcome, Outcome::fresh);
    store->next("purge", Fault::busy);
    EXPECT_FALSE(e.purge(e.operation(policy_of("order")).value(), request_with("k"), "the test says so"));
    EXPECT_EQ(ask(e).outcome, Outcome::replayed);
    EXPECT_EQ(counting.count(), 1);
}

TEST_F(Unprotected, yes_while_the_breaker_is_open) {
    const Engine e = engine("budget-millis: 2000");
    store->next("begin", Fault::refuse);
    EXPECT_TRUE(ask(e, "a").unprotected);
    EXPECT_TRUE(ask(e, "b").unprotected);
    EXPECT_EQ(store->calls("begin"), 1);
}

/// Seed 4641.
TEST_F(Unprotected, not_for_an_old_failure_while_the_probe_is_held_up) {
    store = std::make_shared<FaultyStore>(memory::store(), 2);
    const Engine e = engine_on(store,
                               "nebis: {idempotent: {on-store-failure: allow, budget-millis: 20000, "
                               "lock-expire-millis: 60000, breaker: {failures: 1, open-millis: 1000}}}",
                               {}, false);
    store->next("begin", Fault::refuse);
    ASSERT_TRUE(ask(e, "failed").unprotected);
    std::this_thread::sleep_for(milliseconds(1'200));
    store->next("begin", Fault::hang);
    auto probe = std::async(std::launch::async, [&] { return ask(e, "probe"); });
    ASSERT_TRUE(store->wait_hanging(1));
    const Answer beside = ask(e, "beside");
    store->release();
    EXPECT_FALSE(beside.unprotected);
    EXPECT_TRUE(beside.recorded);
}

TEST(CircuitBreaker, opens_for_failures_that_were_noticed_in_time) {
    const auto now = steady_clock::now();
    runtime::CircuitBreaker breaker(1, milliseconds(1'000));
    EXPECT_FALSE(breaker.failed(now, now - milliseconds(500)));
    EXPECT_TRUE(breaker.allow(now));
    EXPECT_TRUE(breaker.failed(now, now - milliseconds(5)));
    EXPECT_FALSE(breaker.allow(now));
}

TEST(CircuitBreaker, lets_one_probe_through_but_all_when_what_it_knows_is_old) {
    const auto now = steady_clock::now();
    runtime::CircuitBreaker breaker(1, milliseconds(1'000));
    breaker.failed(now, now);
    EXPECT_TRUE(breaker.allow(now + milliseconds(1'900)));
    EXPECT_FALSE(breaker.allow(now + milliseconds(1'900)));
    const auto later = now + milliseconds(5'000);
    EXPECT_TRUE(breaker.allow(later));
    EXPECT_TRUE(breaker.allow(later));
    EXPECT_FALSE(breaker.failed(later, later)) << "it has been open all the time";
    EXPECT_FALSE(breaker.allow(later));
}

}  // namespace
}  // namespace nebis
