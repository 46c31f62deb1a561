// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "unit/runtime/logged_engine.hpp"

namespace nebis::testkit {
namespace {

Request order_of(const std::string& amount) {
    return {.method = "POST",
            .path = "/pay",
            .content_type = "application/json",
            .body = R"({"orderId":"A-1","amount":")" + amount + R"("})"};
}

class Corrections : public LoggedEngine {
protected:
    static Policy by_order(KeyRule key = "#request.orderId") { return {.operation = "pay", .key = std::move(key)}; }
    static void fail(const Engine& engine, const Operation& pay, const Request& request = order_of("-1")) {
        engine.run(pay, request, throwing(NotExecuted("bad amount")));
        ASSERT_EQ(status_in(engine, pay, request), RecordStatus::fail);
    }
    Outcome outcome_after_failure(const std::string& settings, const KeyRule& key, const std::string& header = {}) {
        const Engine engine = engine_with(settings, memory::store());
        const Operation pay = engine.operation(by_order(key)).value();
        Request wrong = order_of("-1");
        Request right = order_of("9.90");
        if (!header.empty()) wrong.headers = right.headers = {{"Idempotency-Key", header}};
        fail(engine, pay, wrong);
        return engine.run(pay, right, counting_.handler()).outcome;
    }

    Counting counting_;
};

TEST_F(Corrections, a_corrected_request_runs_once_with_a_greater_fencing_token) {
    memory::Options stopped;
    stopped.clock = fakes::VirtualClock();
    for (const auto& store : {store_, memory::store(stopped)}) {
        const Engine engine = engine_with({}, store);
        const Operation pay = engine.operation(by_order()).value();
        fail(engine, pay);
        const std::uint64_t failed = engine.inspect(pay, order_of("-1")).value().value().version;
        const Answer corrected = engine.run(pay, order_of("9.90"), counting_.handler());
        EXPECT_EQ(corrected.outcome, Outcome::fresh);
        EXPECT_GT(corrected.fencing_token, failed);
        EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::replayed);
        EXPECT_EQ(engine.run(pay, order_of("-1"), counting_.handler()).outcome, Outcome::mismatch);
    }
    EXPECT_EQ(counting_.count(), 2);
}

TEST_F(Corrections, automatic_allows_them_only_for_keys_from_the_request_itself) {
    EXPECT_EQ(outcome_after_failure({}, KeyRule(KeyRule::Kind::fields, "", {"/orderId"})), Outcome::fresh);
    EXPECT_EQ(outcome_after_failure({}, by_priority("#request.orderId")), Outcome::fresh);
    EXPECT_EQ(outcome_after_failure({}, by_priority("#request.orderId"), "key"), Outcome::mismatch);
    EXPECT_EQ(outcome_after_failure({}, header("Idempotency-Key"), "key"), Outcome::mismatch);
    EXPECT_EQ(outcome_after_failure("corrected-requests: allow", header("Idempotency-Key"), "key"), Outcome::fresh);
    EXPECT_EQ(outcome_after_failure("corrected-requests: refuse", "#request.orderId"), Outcome::mismatch);
}

TEST_F(Corrections, running_unknown_and_rejected_records_are_not_taken_over) {
    for (const Handler& first : {throwing(OutcomeUnknown("lost")), throwing(Rejected("no"))}) {
        const Engine engine = engine_with({}, memory::store(), nullptr);
        const Operation pay = engine.operation(by_order()).value();
        engine.run(pay, order_of("-1"), first);
        EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::mismatch);
    }
    const Engine engine = engine_with({}, nullptr, nullptr);
    const Operation pay = engine.operation(by_order()).value();
    const Holding running(engine, pay, order_of("-1"));
    EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::mismatch);
    EXPECT_EQ(counting_.count(), 0);
}

TEST_F(Corrections, a_retry_that_starts_between_the_read_and_the_purge_keeps_its_record) {
    const auto plan = std::make_shared<fakes::FaultPlan>();
    const Engine slow = engine_with("budget-millis: 9000", std::make_shared<fakes::FaultyStore>(store_, plan));
    const Engine other = engine_with();
    const Operation pay = other.operation(by_order()).value();
    fail(other, pay);
    plan->add({fakes::StoreCall::purge, fakes::StoreFault::Kind::hold});
    auto corrected = std::async(std::launch::async, [&] {
        return slow.run(slow.operation(by_order()).value(), order_of("9.90"), counting_.handler());
    });
    ASSERT_TRUE(test::eventually([&] { return plan->holding() == 1; }));
    const Holding retry(other, pay, order_of("-1"));
    plan->release();
    EXPECT_EQ(corrected.get().outcome, Outcome::mismatch);
    EXPECT_EQ(counting_.count(), 0);
}

TEST_F(Corrections, a_failed_purge_never_runs_the_request_without_protection) {
    const auto plan = std::make_shared<fakes::FaultPlan>();
    const Engine engine = engine_with("on-store-failure: allow", std::make_shared<fakes::FaultyStore>(store_, plan));
    const Operation pay = engine.operation(by_order()).value();
    fail(engine, pay);
    for (const auto kind : {fakes::StoreFault::Kind::refuse, fakes::StoreFault::Kind::lose_reply}) {
        plan->add({fakes::StoreCall::purge, kind});
        EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::unavailable);
    }
    EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::fresh);
    EXPECT_EQ(counting_.count(), 1);
}

TEST_F(Corrections, of_concurrent_corrections_in_the_callback_shape_one_runs) {
    const Engine engine = engine_with({}, nullptr, nullptr);
    const Operation pay = engine.operation(by_order()).value();
    fail(engine, pay);
    constexpr int requests = 16;
    std::atomic<int> answered{0};
    for (int i = 0; i < requests; ++i)
        engine.run_async(pay, order_of(std::to_string(i)), counting_.handler(), inline_executor(),
                         [&](const Answer&) { ++answered; });
    ASSERT_TRUE(test::eventually([&] { return answered == requests; }));
    EXPECT_EQ(counting_.count(), 1);
}

TEST_F(Corrections, they_wait_for_a_lock_that_the_failed_attempt_still_holds) {
    const auto lock = local::lock();
    const Engine engine = engine_with({}, nullptr, compose(lock, nullptr));
    const Operation pay = engine.operation(by_order()).value();
    fail(engine, pay);
    const std::string record = engine.inspect(pay, order_of("-1")).value().value().trace_id;
    ASSERT_TRUE(test::eventually([&] { return lock->acquire(record, Owner{}, 60'000, test::soon()).value() == 0; }));
    EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::in_progress);
    ASSERT_TRUE(lock->release(record, Owner{}, test::soon()).value());
    EXPECT_EQ(engine.run(pay, order_of("9.90"), counting_.handler()).outcome, Outcome::fresh);
}

TEST_F(Corrections, they_work_with_the_claim_inside_the_transaction) {
    const Engine before = engine_with();
    fail(before, before.operation(by_order()).value());
    const Engine engine = engine_with("mode: atomic, claim: inside");
    const Handler handler = in_transaction(counting_.handler().blocking());
    const Operation pay = engine.operation(by_order(), handler).value();
    EXPECT_EQ(engine.run(pay, order_of("9.90"), handler).outcome, Outcome::fresh);
    EXPECT_EQ(engine.run(pay, order_of("5.00"), handler).outcome, Outcome::mismatch);
    EXPECT_EQ(counting_.count(), 1);
}

}  // namespace
}  // namespace nebis::testkit
