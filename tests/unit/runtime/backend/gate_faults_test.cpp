// SPDX-License-Identifier: Apache-2.0
#include "base/coverage_point.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/support.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <latch>
#include <thread>
#include <vector>

/// What the engine does when its lock service doesn't.
namespace nebis {
namespace {

using namespace testkit;
using nebis::test::eventually;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// A lock that fails as told.
struct FaultyLock : Lock {
    std::atomic<bool> acquire_fails{false}, release_fails{false}, release_not_ours{false};
    std::atomic<milliseconds> acquire_takes{milliseconds(0)};  ///< at most until its deadline
    std::atomic<int> held{0}, releases{0};
    std::shared_future<void> release_waits;  ///< if set
    std::shared_ptr<Lock> inner = local::lock();
    std::string_view name() const noexcept override { return "faulty"; }
    Result<std::int64_t> acquire(std::string_view n, const Owner& o, std::int64_t l, Deadline d) override {
        if (acquire_fails) return Error(ErrorKind::unavailable, "lock service is down");
        const auto reply = steady_clock::now() + acquire_takes.load();
        std::this_thread::sleep_until(std::min(reply, d));
        if (reply > d) return Error(ErrorKind::maybe_applied, "no reply in time");
        auto rest = inner->acquire(n, o, l, d);
        if (rest && *rest == 0) ++held;
        return rest;
    }
    Result<bool> renew(std::string_view n, const Owner& o, std::int64_t l, Deadline d) override {
        return inner->renew(n, o, l, d);
    }
    Result<bool> release(std::string_view n, const Owner& o, Deadline d) override {
        ++releases;
        if (release_waits.valid()) release_waits.wait();
        auto done = inner->release(n, o, d);
        if (done && *done) --held;
        if (release_fails) return Error(ErrorKind::unavailable, "lock service is down");
        if (release_not_ours) return false;
        return done;
    }
};

struct GateFaults : testing::Test {
    std::shared_ptr<FaultyLock> lock = std::make_shared<FaultyLock>();
    Counting counting;
    Engine engine(const std::string& configuration = {}) {
        Engine::Parts parts;
        parts.store = memory::store();
        parts.gate = compose(lock);
        parts.configuration = configuration;
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        return Engine::make(std::move(parts)).value();
    }
};

/// More blocking callers than the gate has sessions: its workers queue their begins
/// (src/runtime/call/begin_handoff.cpp).
struct BusyGate : GateFaults {
    static constexpr int callers = 32;
    std::shared_ptr<FaultyStore> store = std::make_shared<FaultyStore>(memory::store());
    std::atomic<int> runs{0};

    std::vector<Answer> all_ask(const std::string& settings) {
        Engine::Parts parts;
        parts.store = store;
        parts.gate = compose(lock);
        parts.configuration = "nebis: {idempotent: {" + settings + "}}";
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        const Engine engine = Engine::make(std::move(parts)).value();
        const Operation order = engine.operation(policy_of("order")).value();
        lock->acquire_takes = milliseconds(30);
        const auto relayed = base::CoveragePoint::hits("slept from enter to begun");
        std::vector<Answer> answers(callers);
        std::latch together(callers);
        std::vector<std::jthread> all;
        for (Answer& answer : answers)
            all.emplace_back([&, key = std::to_string(all.size())] {
                const Handler handler([&, caller = std::this_thread::get_id()](const Request&, Execution&) {
                    EXPECT_EQ(std::this_thread::get_id(), caller);
                    return Response{201, {}, std::to_string(++runs), false};
                });
                together.arrive_and_wait();
                answer = engine.run(order, request_with(key), handler);
            });
        all.clear();
        store->release();
        EXPECT_GT(base::CoveragePoint::hits("slept from enter to begun"), relayed);
        return answers;
    }
};

TEST_F(BusyGate, each_handler_runs_once_on_the_thread_of_its_caller_though_replies_are_lost) {
    store->next("begin", Fault::lose_reply, 3);
    for (const Answer& answer : all_ask("budget-millis: 5000")) EXPECT_EQ(answer.outcome, Outcome::fresh);
    EXPECT_EQ(runs, callers);
}

TEST_F(BusyGate, S28_nobody_sleeps_on_while_the_store_hangs) {
    store->next("begin", Fault::hang, callers);
    // Its one session is a caller's at worst, who is lost to a driver that keeps no deadline.
    const std::jthread rescue([&] {
        std::this_thread::sleep_for(milliseconds(3'000));
        store->release();
    });
    const auto answers = all_ask("budget-millis: 1000");
    EXPECT_GE(std::ranges::count(answers, Outcome::unavailable, &Answer::outcome), callers - 1);
    EXPECT_LE(runs, 1);
}

TEST_F(GateFaults, S27_a_failing_gate_lets_the_request_pass_on_to_the_table) {
    Engine e = engine();
    const Operation order = e.operation(policy_of("order")).value();
    lock->acquire_fails = true;
    EXPECT_EQ(e.run(order, request_with("k"), counting.handler()).outcome, Outcome::fresh);
    EXPECT_EQ(e.run(order, request_with("k"), counting.handler()).outcome, Outcome::replayed);
    EXPECT_EQ(counting.count(), 1);
}

TEST_F(GateFaults, S27_fail_open_false_is_a_clear_unavailable) {
    Engine e = engine();
    Policy policy = policy_of("order");
    policy.fail_open = false;
    const Operation order = e.operation(policy).value();
    lock->acquire_fails = true;
    EXPECT_EQ(e.run(order, request_with("k"), counting.handler()).outcome, Outcome::unavailable);
    EXPECT_EQ(counting.count(), 0);
}

TEST_F(GateFaults, C19_a_failing_unlock_hides_no_result_and_shuts_no_key) {
    Engine e = engine();
    const Operation order = e.operation(policy_of("order")).value();
    lock->release_fails = true;
    EXPECT_EQ(e.run(order, request_with("a"), counting.handler()).outcome, Outcome::fresh);
    EXPECT_EQ(e.run(order, request_with("a"), counting.handler()).outcome, Outcome::replayed);
    lock->release_fails = false;
    lock->release_not_ours = true;
    EXPECT_EQ(e.run(order, request_with("b"), counting.handler()).outcome, Outcome::fresh);
    std::thread other(
        [&] { EXPECT_EQ(e.run(order, request_with("b"), counting.handler()).outcome, Outcome::replayed); });
    other.join();
}

// Tried once, after the answer: the lock ends with its lease anyhow.
TEST_F(GateFaults, C19_an_unlock_that_hangs_keeps_nobody_waiting_and_is_tried_once) {
    std::promise<void> go;
    lock->release_waits = go.get_future().share();
    lock->release_fails = true;
    Engine e = engine();
    const Operation order = e.operation(policy_of("order")).value();
    EXPECT_EQ(e.run(order, request_with("k"), counting.handler()).outcome, Outcome::fresh);
    EXPECT_TRUE(eventually([&] { return lock->releases == 1; }));
    std::thread other(
        [&] { EXPECT_EQ(e.run(order, request_with("k"), counting.handler()).outcome, Outcome::replayed); });
    other.join();
    go.set_value();
    EXPECT_TRUE(e.drain(std::chrono::seconds(10)));
    EXPECT_EQ(lock->releases, 1);
    EXPECT_EQ(counting.count(), 1);
}

// The lock service takes 200 ms for each call, then it hangs.
TEST_F(GateFaults, C39_while_hundreds_wait_for_one_key_the_others_are_answered_within_their_budget) {
    constexpr milliseconds budget{2'000};
    Engine e = engine("nebis: {idempotent: {budget-millis: 2000}}");
    Policy policy = policy_of("order");
    policy.on_duplicate = OnDuplicate::wait;
    policy.wait = milliseconds(60'000);
    const Operation order = e.operation(policy).value();
    Holding hot(e, order, request_with("hot"));
    std::atomic<int> waited{0};
    for (int i = 0; i < 500; ++i)
        e.run_async(order, request_with("hot"), counting.handler(), inline_executor(),
                    [&](Answer answer) { waited += answer.outcome == Outcome::replayed ? 1 : 0; });
    for (const milliseconds latency : {milliseconds(0), milliseconds(200), milliseconds(10'000)}) {
        lock->acquire_takes = latency;
        std::atomic<int> fresh{0}, late{0};
        const auto asked = steady_clock::now();
        for (int i = 0; i < 50; ++i) {
            const Request cold = request_with(std::to_string(latency.count()) + "-" + std::to_string(i));
            e.run_async(order, cold, counting.handler(), inline_executor(), [&](Answer answer) {
                late += steady_clock::now() - asked > budget ? 1 : 0;
                fresh += answer.outcome == Outcome::fresh ? 1 : 0;
            });
        }
        EXPECT_TRUE(eventually([&] { return fresh == 50; })) << latency.count();
        EXPECT_EQ(late, 0) << latency.count();
    }
    EXPECT_EQ(waited, 0);
    hot.finish();
    EXPECT_TRUE(eventually([&] { return waited == 500; }));
    EXPECT_EQ(counting.count(), 150);
}

TEST(InProcessGate, a_retry_sent_as_soon_as_a_failure_is_answered_runs) {
    const Engine e = memory_engine();
    const Operation order = e.operation(policy_of("order")).value();
    const Counting counting;
    std::promise<Outcome> retried;
    e.run_async(order, request_with("k"), throwing(NotExecuted("no connection")), inline_executor(),
                [&](const Answer&) {
                    e.run_async(order, request_with("k"), counting.handler(), inline_executor(),
                                [&](const Answer& answer) { retried.set_value(answer.outcome); });
                });
    EXPECT_EQ(retried.get_future().get(), Outcome::fresh);
    EXPECT_EQ(counting.count(), 1);
}

TEST_F(GateFaults, C26_the_lock_is_released_on_every_way_out) {
    Engine e = engine();
    const Operation order = e.operation(policy_of("order")).value();
    const std::vector<Handler> ways = {
        Handler([](const Request&, Execution&) {
            return Response{200, {}, "body", false};
        }),
        Handler([](const Request&, Execution&) {
            return Response{303, {{"Location", "/elsewhere"}}, "", false};
        }),
        Handler([](const Request&, Execution&) -> Response { throw NotExecuted("no"); }),
        Handler([](const Request&, Execution&) -> Response { throw Rejected("no"); }),
        Handler([](const Request&, Execution&) -> Response { throw OutcomeUnknown("?"); }),
        Handler([](const Request&, Execution&) -> Response { throw 7; }),
        Handler::later([](const Request&, Execution, Completion completion) {
            completion.answer({200, {}, "later", false});
        }),
        Handler::later([](const Request&, Execution, Completion) {}),
        Handler::later(
            [](const Request&, Execution, Completion) { throw std::runtime_error("before it could answer"); }),
    };
    for (std::size_t way = 0; way < ways.size(); ++way) {
        const Request request = request_with("k" + std::to_string(way));
        EXPECT_EQ(e.run(order, request, ways[way]).outcome, Outcome::fresh);
        e.run(order, request, counting.handler());                              // a duplicate takes and leaves it too
        e.run(order, request_with(request.headers[0].value, "{}"), ways[way]);  // and a mismatch
    }
    EXPECT_TRUE(e.drain(std::chrono::seconds(10)));
    // `leave` isn't waited for: it has surely been carried once another call has gone through the same queue.
    for (const auto end = steady_clock::now() + std::chrono::seconds(10); lock->held != 0 && steady_clock::now() < end;)
        std::this_thread::sleep_for(milliseconds(5));
    EXPECT_EQ(lock->held.load(), 0);
}

}  // namespace
}  // namespace nebis
