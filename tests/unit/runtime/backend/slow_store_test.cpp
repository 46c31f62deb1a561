// SPDX-License-Identifier: Apache-2.0
#include "../faulty_store.hpp"
#include "../support.hpp"
#include "config/load.hpp"
#include "runtime/backend/recovery_grace.hpp"
#include "runtime/backend/store_deadline.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

namespace nebis::runtime {
namespace {

using namespace std::chrono_literals;

const Deadline noon = Deadline{} + 12h;

TEST(StoreDeadline, it_moves_only_with_signs_of_life_during_its_wait) {
    const StoreDeadline deadline(noon + 1s, noon, noon + 30s, 1s);
    SignsOfLife signs;
    signs.answered = signs.busy = noon - 1ms;
    EXPECT_EQ(deadline.current(signs), noon + 1s);
    signs.answered = noon + 500ms;
    EXPECT_EQ(deadline.current(signs), noon + 1500ms);
    signs.busy = noon + 10s;
    EXPECT_EQ(deadline.current(signs), noon + 11500ms);
    signs.busy = noon + 60s;
    EXPECT_EQ(deadline.current(signs), noon + 30s);
    EXPECT_EQ(StoreDeadline(noon).current(signs), noon);
}

TEST(SlowWrites, no_lease_is_taken_over_while_one_is_unanswered_for_a_second_and_for_a_lease_afterwards) {
    runtime::RecoveryGrace grace(noon - 1h);
    grace.write_sent(noon);
    EXPECT_FALSE(grace.spares(10s, noon + 999ms));
    EXPECT_TRUE(grace.spares(10s, noon + 1s));
    grace.write_ended(noon, noon + 2s);
    EXPECT_TRUE(grace.spares(10s, noon + 11s));
    EXPECT_FALSE(grace.spares(10s, noon + 12s));
}

TEST(SlowWrites, a_store_that_stays_slow_recovers_keys_again_but_still_notices_a_stall) {
    runtime::RecoveryGrace grace(noon - 1h);
    Deadline now = noon;
    for (; now < noon + 70s; now += 2s) {
        grace.write_sent(now);
        EXPECT_EQ(grace.spares(10s, now + 1500ms), now <= noon + 60s);
        grace.write_ended(now, now + 2s);
    }
    grace.write_sent(now);
    EXPECT_TRUE(grace.spares(10s, now + 4s));
    grace.write_ended(now, now + 5s);
    EXPECT_TRUE(grace.spares(10s, now + 14s));
}

bool waits_for_slow_store(const std::string& settings, Policy policy = testkit::policy_of("order")) {
    const auto loaded = config::load_text("nebis: {idempotent: {" + settings + "}}", "test", {});
    return config::resolve(loaded.value(), policy).value().waits_for_slow_store;
}

TEST(SlowStoreSettings, the_longer_wait_applies_only_on_default_limits) {
    EXPECT_TRUE(waits_for_slow_store(""));
    EXPECT_TRUE(waits_for_slow_store("record-expire-millis: 60000"));
    EXPECT_TRUE(waits_for_slow_store("budget-millis: 3000"));
    EXPECT_TRUE(waits_for_slow_store("budget-millis: 3000, lock-expire-millis: 2000"));
    EXPECT_TRUE(waits_for_slow_store("budget-millis: 500, operations: {order: {budget-millis: 3000}}"));
    for (const char* const settings : {"budget-millis: 2999", "operations: {order: {budget-millis: 4000}}",
                                       "on-store-failure: allow", "record-expire-millis: 59000"})
        EXPECT_FALSE(waits_for_slow_store(settings)) << settings;
    Policy policy = testkit::policy_of("order");
    policy.budget = 3s;
    EXPECT_TRUE(waits_for_slow_store("", policy));
    policy.budget = 2s;
    EXPECT_FALSE(waits_for_slow_store("", policy));
}

TEST(SlowStoreQueue, one_that_cannot_catch_up_refuses_new_requests_long_before_it_is_full) {
    const auto store = std::make_shared<testkit::FaultyStore>(memory::store());
    const Engine engine = testkit::engine_on(store, "nebis: {idempotent: {batch-max: 1}}");
    const Operation order = engine.operation(testkit::policy_of("order")).value();
    const testkit::Counting counting;
    store->script([](const std::string&) { return std::this_thread::sleep_for(100ms), testkit::Fault::none; });
    ASSERT_EQ(engine.run(order, testkit::request_with("first"), counting.handler()).outcome, Outcome::fresh);

    std::atomic<int> refused{0}, answered{0};
    constexpr int requests = 300;  // half a minute of work
    for (int i = 0; i < requests; ++i)
        engine.run_async(order, testkit::request_with(std::to_string(i)), counting.handler(), inline_executor(), {},
                         [&](const Answer& answer) {
                             refused += answer.error && answer.error->kind() == ErrorKind::overloaded ? 1 : 0;
                             ++answered;
                         });
    EXPECT_GT(refused, 0);
    store->script(nullptr);
    EXPECT_TRUE(test::eventually([&] { return answered == requests; }));
}

}  // namespace
}  // namespace nebis::runtime
