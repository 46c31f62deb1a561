// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/support.hpp"

#include <chrono>
#include <future>
#include <latch>
#include <thread>

/// Who may run: what an attempt makes of a begin whose reply is lost or late, and of a row, a lock or a question that
/// is another's.
namespace nebis {
namespace {

using namespace testkit;
using std::chrono::milliseconds;
using test::eventually;

struct Claims : testing::Test {
    static constexpr const char* soon_told = ", budget-millis: 400, lock-expire-millis: 2000";

    const fakes::VirtualClock clock;  ///< the store's
    const std::shared_ptr<Store> records = memory::store({.clock = clock});
    const std::shared_ptr<FaultyStore> store = std::make_shared<FaultyStore>(records);
    const std::shared_ptr<Gate> gate = local::gate();
    const Counting counting{};
    std::atomic<int> begins{0};

    /// A fleet shares the records and the gate; each instance has its own way to the records.
    Engine instance(std::shared_ptr<Store> way, const std::string& settings, bool with_gate = true) {
        Engine::Parts parts;
        parts.store = std::move(way);
        if (with_gate) parts.gate = gate;
        parts.configuration = "nebis: {idempotent: {local-cache-millis: 0" + settings + "}}";
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        return Engine::make(std::move(parts)).value();
    }
    /// The first begin is applied and its reply lost; `then` says what becomes of all other calls.
    void lose_first_reply(FaultyStore::Script then) {
        store->script([this, then = std::move(then)](const std::string& called) {
            return called == "begin" && begins++ == 0 ? Fault::lose_reply : then(called);
        });
    }
    Answer ask(const Engine& engine, const Operation& operation) {
        return engine.run(operation, request_with("k"), counting.handler());
    }
};

TEST_F(Claims, a_row_that_the_second_begin_finds_is_the_first_one_s_and_runs) {
    std::atomic<int> finds{0};  // outlives the engine, which asks until it is gone
    const Engine engine = instance(store, soon_told);
    const Operation pay = engine.operation(policy_of("pay")).value();
    lose_first_reply(
        [&](const std::string& called) { return called == "find" && finds++ == 0 ? Fault::refuse : Fault::none; });
    EXPECT_EQ(ask(engine, pay).outcome, Outcome::fresh);
    EXPECT_EQ(counting.count(), 1);
}

TEST_F(Claims, a_row_read_back_after_its_lease_is_given_back_and_never_run) {
    const Engine engine = instance(store, soon_told);
    const Operation pay = engine.operation(policy_of("pay")).value();
    lose_first_reply([&](const std::string& called) {
        if (called == "find") clock.advance(std::chrono::seconds(3));
        return Fault::none;
    });
    EXPECT_EQ(ask(engine, pay).outcome, Outcome::unavailable);
    EXPECT_EQ(counting.count(), 0);
    EXPECT_TRUE(eventually([&] { return ask(engine, pay).outcome == Outcome::fresh; })) << "it is free again";
}

TEST_F(Claims, a_row_of_its_own_that_the_second_begin_finds_after_its_lease_is_given_back) {
    const Engine engine = instance(store, soon_told);
    const Operation pay = engine.operation(policy_of("pay")).value();
    store->script([&](const std::string& called) {
        if (called == "begin" && begins++ == 0) return Fault::lose_reply;
        if (called != "find" || begins > 1) return Fault::none;
        clock.advance(std::chrono::seconds(3));
        return Fault::refuse;
    });
    EXPECT_EQ(ask(engine, pay).outcome, Outcome::unavailable);
    EXPECT_EQ(counting.count(), 0);
    EXPECT_EQ(engine.inspect(pay, request_with("k")).value()->status, RecordStatus::fail) << "before anybody is told";
}

TEST_F(Claims, what_may_have_been_begun_is_not_run_without_a_record) {
    const Engine engine = instance(store, std::string(soon_told) + ", on-store-failure: allow");
    const Operation pay = engine.operation(policy_of("pay")).value();
    lose_first_reply([](const std::string&) { return Fault::refuse; });
    EXPECT_EQ(ask(engine, pay).outcome, Outcome::unavailable);
    EXPECT_EQ(counting.count(), 0);
    store->script({});
}

TEST_F(Claims, a_begin_that_takes_longer_than_its_lease_starts_nothing) {
    const Engine engine = instance(store, ", budget-millis: 40, lock-expire-millis: 50");
    const Operation pay = engine.operation(policy_of("pay")).value();
    store->script([&](const std::string& called) {
        if (called == "begin") std::this_thread::sleep_for(milliseconds(60));
        return Fault::none;
    });
    EXPECT_EQ(ask(engine, pay).outcome, Outcome::unavailable);
    EXPECT_EQ(counting.count(), 0);
}

TEST_F(Claims, a_lease_that_was_lost_stays_lost_though_renewals_get_through_again) {
    std::atomic<bool> deaf{true};
    const Engine engine = instance(store, ", budget-millis: 250, lock-expire-millis: 300");
    const Operation pay = engine.operation(policy_of("pay")).value();
    store->script([&](const std::string& called) { return called == "renew" && deaf ? Fault::refuse : Fault::none; });
    engine.run(pay, request_with("k"), Handler([&](const Request&, Execution& execution) {
                   const auto token = execution.stop_token();
                   EXPECT_TRUE(eventually([&] { return token.stop_requested(); }));
                   const auto end = execution.deadline();
                   deaf = false;
                   const int renewals = store->calls("renew");
                   EXPECT_TRUE(eventually([&] { return store->calls("renew") > renewals + 2; }));
                   EXPECT_EQ(execution.deadline(), end);
                   EXPECT_FALSE(execution.holds_lease());
                   return Response{201, {}, "too late", false};
               }));
}

TEST_F(Claims, S27_who_only_waits_keeps_no_lock) {
    const Engine there = instance(records, "", false);
    const auto here = std::make_shared<FaultyStore>(records), third = std::make_shared<FaultyStore>(records);
    // A lock that isn't given back would stand for longer than anybody is asked here.
    const std::string long_locks = ", lock-expire-millis: 60000";
    const Engine waiting = instance(here, long_locks), asking = instance(third, long_locks);
    Policy patient = policy_of("pay");
    patient.on_duplicate = OnDuplicate::wait;
    patient.wait = std::chrono::seconds(60);
    const Operation pay_there = there.operation(policy_of("pay")).value(),
                    pay = asking.operation(policy_of("pay")).value(), wait_here = waiting.operation(patient).value();

    Holding first(there, pay_there, request_with("k"));
    auto waiter = std::async(std::launch::async, [&] { return ask(waiting, wait_here); });
    EXPECT_TRUE(eventually([&] { return here->calls("begin") == 1; }));
    EXPECT_TRUE(
        eventually([&] { return ask(asking, pay).outcome == Outcome::in_progress && third->calls("begin") > 0; },
                   std::chrono::seconds(10)))
        << "the gate lets it pass to the records";
    first.finish();
    EXPECT_EQ(waiter.get().outcome, Outcome::replayed) << "it still waited";
    EXPECT_EQ(first.answer.outcome, Outcome::fresh);
}

TEST_F(Claims, S26_nobody_waits_for_ever) {
    const Engine there = instance(records, "", false), waiting = instance(records, "");
    Policy patient = policy_of("pay");
    patient.on_duplicate = OnDuplicate::wait;
    patient.wait = milliseconds(200);
    const Operation pay_there = there.operation(policy_of("pay")).value(),
                    wait_here = waiting.operation(patient).value();

    const Holding first(there, pay_there, request_with("k"));
    EXPECT_EQ(ask(waiting, wait_here).outcome, Outcome::in_progress);
}

TEST_F(Claims, S31_the_lock_of_a_marked_key_stands_for_its_window) {
    const auto here = std::make_shared<FaultyStore>(records), there = std::make_shared<FaultyStore>(records);
    const Engine one = instance(here, ""), other = instance(there, "");
    Policy policy = policy_of("pay");
    policy.mode = Mode::mark;
    EXPECT_EQ(ask(one, one.operation(policy).value()).outcome, Outcome::fresh);
    EXPECT_EQ(ask(other, other.operation(policy).value()).outcome, Outcome::duplicate);
    EXPECT_EQ(there->calls("begin"), 0) << "the gate said so";
}

TEST_F(Claims, C27_of_two_instances_one_asks_the_resolver) {
    struct Bank : OutcomeResolver {
        std::atomic<int> asked{0};
        std::latch is_asked{1}, may_say{1};
        Resolution resolve(const Record&, Deadline) override {
            if (asked++ == 0) is_asked.count_down();
            may_say.wait();
            return {Resolution::Kind::happened, {200, {}, "paid after all", false}};
        }
    };
    const auto bank = std::make_shared<Bank>();
    Policy policy = policy_of("pay");
    policy.on_unknown = OnUnknown::ask;
    policy.outcome_resolver = bank;
    const Engine one = instance(records, "", false), other = instance(records, "", false);
    const Operation pay = one.operation(policy).value(), pay_there = other.operation(policy).value();
    one.run(pay, request_with("k"),
            Handler([](const Request&, Execution&) -> Response { throw OutcomeUnknown("the bank hung up"); }));
    clock.advance(std::chrono::seconds(11));  // only after its lease somebody may ask

    auto asks = std::async(std::launch::async, [&] { return ask(one, pay); });
    bank->is_asked.wait();
    auto meanwhile = std::async(std::launch::async, [&] { return ask(other, pay_there); });
    const bool answered = meanwhile.wait_for(std::chrono::seconds(10)) == std::future_status::ready;
    bank->may_say.count_down();
    EXPECT_TRUE(answered);
    EXPECT_EQ(meanwhile.get().outcome, Outcome::outcome_unknown);
    EXPECT_EQ(asks.get().response.body, "paid after all");
    EXPECT_EQ(bank->asked.load(), 1);
}

}  // namespace
}  // namespace nebis
