// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "unit/runtime/support.hpp"

#include <gmock/gmock.h>

namespace nebis {
namespace {

using namespace testkit;
using std::chrono::milliseconds;

Handler failing_with(std::function<void()> what) {
    return Handler([what = std::move(what)](const Request&, Execution&) -> Response {
        what();
        return {};
    });
}

TEST(Redelivery, C58_a_message_is_seen_only_once_it_was_processed) {
    Engine engine = memory_engine();
    const Operation consume = engine.operation(policy_of("consume")).value();
    // First delivery: in progress isn't "done", and a failure leaves the message for the next delivery.
    const Answer failed =
        engine.run(consume, request_with("m"), failing_with([&] {
                       EXPECT_EQ(engine.inspect(consume, request_with("m")).value()->status, RecordStatus::processing);
                       throw NotExecuted("database away");
                   }));
    EXPECT_TRUE(failed.failure);
    const Counting counting;
    EXPECT_EQ(engine.run(consume, request_with("m"), counting.handler()).outcome, Outcome::fresh);
    EXPECT_EQ(engine.run(consume, request_with("m"), counting.handler()).outcome, Outcome::replayed);
    EXPECT_EQ(counting.count(), 1);
    // A permanent error is final and told to every delivery: never silence, never a second run.
    engine.run(consume, request_with("bad"), failing_with([] { throw Rejected("no such account"); }));
    const Answer again = engine.run(consume, request_with("bad"), counting.handler());
    EXPECT_TRUE(again.rejected);
    EXPECT_EQ(again.response.body, "no such account");
    EXPECT_EQ(counting.count(), 1);
}

TEST(Redelivery, C53_after_a_downtime_the_clean_up_that_comes_first_takes_nothing_that_may_be_redelivered) {
    const fakes::VirtualClock clock;
    const auto store = memory::store({.clock = clock});
    Policy policy = policy_of("consume");
    policy.longest_retry = std::chrono::hours(2);
    const Counting counting;
    {
        const Engine before = engine_on(store);
        policy.retention = std::chrono::minutes(5);
        EXPECT_FALSE(before.operation(policy)) << "it would be gone when the broker comes back";
        policy.retention = std::chrono::hours(2) + milliseconds(1);
        const Operation consume = before.operation(policy).value();
        EXPECT_EQ(before.run(consume, request_with("m"), counting.handler()).outcome, Outcome::fresh);
    }
    clock.advance(std::chrono::hours(2));
    const Engine after = engine_on(store);
    const Operation consume = after.operation(policy).value();
    EXPECT_EQ(after.clean_now().value(), 0U);
    EXPECT_EQ(after.run(consume, request_with("m"), counting.handler()).outcome, Outcome::replayed);
    clock.advance(milliseconds(2));
    EXPECT_EQ(after.clean_now().value(), 1U) << "then it goes";
    EXPECT_EQ(counting.count(), 1);
}

TEST(Redelivery, B028_a_key_past_its_retention_is_new_and_its_attempts_start_again) {
    const fakes::VirtualClock clock;
    Engine engine =
        engine_on(memory::store({.clock = clock}), "nebis: {idempotent: {local-cache-millis: 0}}", {}, false);
    Policy policy = policy_of("order");
    policy.retention = std::chrono::hours(1);
    const Operation order = engine.operation(policy).value();
    engine.run(order, request_with("k"), failing_with([] { throw NotExecuted("?"); }));
    const Counting counting;
    const Answer first = engine.run(order, request_with("k"), counting.handler());
    EXPECT_EQ(first.attempt, 2U);
    const Request other = request_with("k", R"({"amount":"2"})");
    clock.advance(std::chrono::hours(1) - milliseconds(1));
    EXPECT_EQ(engine.run(order, other, counting.handler()).outcome, Outcome::mismatch);
    EXPECT_EQ(engine.run(order, request_with("k"), counting.handler()).outcome, Outcome::replayed);
    clock.advance(milliseconds(2));
    const Answer again = engine.run(order, other, counting.handler());  // the old request is forgotten: no mismatch
    EXPECT_EQ(again.outcome, Outcome::fresh);
    EXPECT_EQ(again.attempt, 1U);
    EXPECT_GT(again.fencing_token, first.fencing_token);
    EXPECT_EQ(counting.count(), 2);
    EXPECT_THAT(engine.metrics(),
                testing::HasSubstr("nebis_record_conflicts_total{operation=\"order\",state=\"expired\"} 1\n"));
}

}  // namespace
}  // namespace nebis
