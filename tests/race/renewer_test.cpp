// SPDX-License-Identifier: Apache-2.0
#include "renewing.hpp"
#include "support/planted.hpp"

namespace nebis {
namespace {

using namespace testkit;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// The figures of a bad day. Half a minute, nearly all of it asleep.
TEST(Renewer, I8_C15_C51_lease_2_s_200_handlers_of_20_s_a_transaction_of_15_s_and_the_store_stopped_for_5_s) {
    using namespace std::chrono_literals;
    renew_through_everything({.lease = 2s, .handler = 20s, .transaction = 15s, .stopped = 5s});
}

struct Renewing : testing::Test {
    Folder folder;
    std::shared_ptr<Store> store = memory::store();
    const std::string quick = "nebis: {idempotent: {lock-expire-millis: 300, budget-millis: 250}}";
    Policy policy() {
        Policy policy;
        policy.operation = "order";
        policy.key = header("Idempotency-Key");
        policy.on_unknown = OnUnknown::retry;
        return policy;
    }
};

TEST_F(Renewing, a_lease_lives_on_while_its_handler_runs) {
    Engine a = engine_on(store, quick), b = engine_on(store, quick);
    const Operation at_a = a.operation(policy()).value(), at_b = b.operation(policy()).value();
    const Answer answer = a.run(at_a, request_with("k"), Handler([&](const Request&, Execution& execution) {
                                    const auto until = steady_clock::now() + milliseconds(1'500);
                                    const auto first_deadline = execution.deadline();
                                    EXPECT_LT(first_deadline, until);
                                    while (steady_clock::now() < until) {
                                        EXPECT_TRUE(execution.holds_lease());
                                        const Answer other =
                                            b.run(at_b, request_with("k"),
                                                  Handler([](const Request&, Execution&) { return Response{}; }));
                                        EXPECT_EQ(other.outcome, Outcome::in_progress);
                                        std::this_thread::sleep_for(milliseconds(20));
                                    }
                                    EXPECT_GT(execution.deadline(), until) << "each renewal moves it";
                                    return Response{200, {}, "ok", false};
                                }));
    EXPECT_EQ(answer.outcome, Outcome::fresh);
    EXPECT_NE(a.metrics().find("result=\"renewed\""), std::string::npos);
}

// The lease ends while nobody can reach the store. Whoever comes back first leaves the owner the time to renew.
TEST_F(Renewing, an_owner_that_was_cut_off_with_everybody_else_keeps_its_key) {
    const std::string settings = "nebis: {idempotent: {lock-expire-millis: 2000, budget-millis: 500}}";
    const auto way_a = std::make_shared<fakes::FaultPlan>(), way_b = std::make_shared<fakes::FaultPlan>();
    Engine a = engine_on(std::make_shared<fakes::FaultyStore>(store, way_a), settings),
           b = engine_on(std::make_shared<fakes::FaultyStore>(store, way_b), settings);
    const Operation at_a = a.operation(policy()).value(), at_b = b.operation(policy()).value();
    std::atomic<int> taken_over{0};
    const auto ask = [&] {
        return b.run(at_b, request_with("k"), Handler([&](const Request&, Execution&) {
                         ++taken_over;
                         return Response{};
                     }));
    };
    const Answer answer =
        a.run(at_a, request_with("k"), Handler([&](const Request&, Execution&) {
                  for (const auto& way : {way_a, way_b})
                      for (const auto call : {fakes::StoreCall::begin, fakes::StoreCall::renew, fakes::StoreCall::find})
                          way->add({.call = call, .for_ever = true});
                  const auto out = steady_clock::now() + milliseconds(2'500);
                  while (steady_clock::now() < out) {
                      EXPECT_EQ(ask().outcome, Outcome::unavailable);
                      std::this_thread::sleep_for(milliseconds(50));
                  }
                  way_b->clear();
                  ask();
                  way_a->clear();
                  const auto back = steady_clock::now() + milliseconds(3'000);
                  while (steady_clock::now() < back && taken_over == 0) {
                      ask();
                      std::this_thread::sleep_for(milliseconds(20));
                  }
                  return Response{200, {}, "ok", false};
              }));
    EXPECT_EQ(taken_over.load(), 0);
    EXPECT_EQ(answer.outcome, Outcome::fresh);
}

TEST_F(Renewing, S23_never_beyond_the_greatest_length_and_then_the_stop_token_fires_for_good) {
    Engine a = engine_on(
        store,
        "nebis: {idempotent: {lock-expire-millis: 200, budget-millis: 150, lock-renew: {max-expire-millis: 600}}}");
    const Operation at_a = a.operation(policy()).value();
    a.run(at_a, request_with("k"), Handler([&](const Request&, Execution& execution) {
              const auto token = execution.stop_token();
              const auto end = steady_clock::now() + std::chrono::seconds(20);
              while (!token.stop_requested() && steady_clock::now() < end) std::this_thread::sleep_for(milliseconds(5));
              EXPECT_TRUE(token.stop_requested());
              EXPECT_FALSE(execution.holds_lease());
              EXPECT_THROW(execution.check(), OutcomeUnknown);
              return Response{200, {}, "late", false};
          }));
}

TEST_F(Renewing, C15_a_lease_that_was_lost_to_another_is_told_at_the_next_renewal) {
    Engine a = engine_on(store, quick);
    const Operation at_a = a.operation(policy()).value();
    const Answer answer = a.run(at_a, request_with("k"), Handler([&](const Request&, Execution& execution) {
                                    // An operator purges the row under the running attempt.
                                    auto session = store->open(steady_clock::now() + std::chrono::seconds(1)).value();
                                    EXPECT_TRUE(session
                                                    ->purge(execution.trace_id(), execution.fencing_token(),
                                                            steady_clock::now() + std::chrono::seconds(1))
                                                    .value());
                                    const auto token = execution.stop_token();
                                    const auto end = steady_clock::now() + std::chrono::seconds(20);
                                    while (!token.stop_requested() && steady_clock::now() < end)
                                        std::this_thread::sleep_for(milliseconds(5));
                                    EXPECT_TRUE(token.stop_requested());
                                    return Response{200, {}, "lost", false};
                                }));
    EXPECT_EQ(answer.outcome, Outcome::fenced_off);
}

TEST_F(Renewing, driven_by_hand_without_any_background_thread) {
    Engine::Parts parts;
    parts.store = store;
    parts.options.background = false;
    parts.options.use_environment = false;
    parts.configuration = quick;
    parts.log = test::quiet_log;
    Engine a = Engine::make(std::move(parts)).value();
    const Operation at_a = a.operation(policy()).value();
    a.run(at_a, request_with("k"), Handler([&](const Request&, Execution& execution) {
              const auto until = steady_clock::now() + milliseconds(900);
              while (steady_clock::now() < until) {
                  std::this_thread::sleep_for(std::min(a.tick(), milliseconds(10)));
                  EXPECT_TRUE(execution.holds_lease());
              }
              return Response{};
          }));
}

}  // namespace
}  // namespace nebis
