// SPDX-License-Identifier: Apache-2.0
// Non-blocking calls. Unless a test says otherwise, one thread drives all of them.
#include "program.hpp"
#include "support/eventually.hpp"
#include "support/temporary_folder.hpp"

#include <poll.h>

#include <array>
#include <filesystem>
#include <future>
#include <thread>

namespace nebis::test::c {
namespace {

using testing::HasSubstr;

class EventLoop {
public:
    EventLoop() {
        nebis_queue* created = nullptr;
        must(nebis_create_queue(&created));
        queue_.reset(created);
    }

    Call begin(nebis_operation* operation, std::string_view key, void* context = nullptr) const {
        const nebis_request request = request_for(key);
        nebis_call* call = nullptr;
        must(nebis_begin_async(operation, &request, queue_.get(), context, &call));
        return {call, nebis_free_call};
    }

    bool readable(int timeout_millis = 60'000) const {
        pollfd watched{nebis_queue_descriptor(queue_.get()), POLLIN, 0};
        return ::poll(&watched, 1, timeout_millis) == 1;
    }

    nebis_call* next() const {
        while (readable())
            if (nebis_call* call = nebis_next_ready(queue_.get())) return call;
        throw std::runtime_error("no call became ready");
    }

    /// Begins a call and takes it.
    Call ready(nebis_operation* operation, std::string_view key) const {
        Call call = begin(operation, key);
        EXPECT_EQ(next(), call.get());
        return call;
    }

    void close() { queue_.reset(); }

private:
    std::unique_ptr<nebis_queue, void (*)(nebis_queue*)> queue_{nullptr, nebis_free_queue};
};

void finish_async(nebis_call* call, const nebis_result& with) { must(nebis_finish_async(call, &with)); }

std::ptrdiff_t thread_count() {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), std::filesystem::directory_iterator());
}

bool has_waiting(const Program& program, std::size_t count) {
    const std::string line = "nebis_waiting_duplicates{operation=\"pay\"} " + std::to_string(count) + "\n";
    return eventually([&] {
        char* metrics = nullptr;
        must(nebis_metrics(program.get(), &metrics));
        return taken(metrics).find(line) != std::string::npos;
    });
}

/// The engine answers from the memory store on the calling thread, and from SQLite on a thread of its own.
class CAsync : public testing::TestWithParam<std::string> {
protected:
    Program open() const {
        const std::string sqlite = "{driver: sqlite, create-schema: true, path: " + folder_.file("shop.db") + "}";
        return Program("budget-millis: 9000", GetParam() == "sqlite" ? sqlite : "{driver: memory}");
    }
    static nebis_operation* waiting(const Program& program) {
        return program.add({"duplicate-handler=wait", "wait-millis=50s"});
    }
    /// True if the key runs as soon as no attempt holds it, which excludes an UNKNOWN record.
    static bool is_free(nebis_operation* operation, std::string_view key) {
        return eventually([&] { return runs(begin(operation, key)); });
    }

private:
    TemporaryFolder folder_;
};

INSTANTIATE_TEST_SUITE_P(Stores, CAsync, testing::Values("memory", "sqlite"),
                         [](const auto& store) { return store.param; });

TEST_P(CAsync, each_step_makes_the_call_ready_once) {
    const Program program = open();
    const EventLoop loop;
    EXPECT_FALSE(loop.readable(0));
    int context = 0;
    const Call call = loop.begin(program.add(), "1", &context);
    const nebis_result paid = result("paid");
    EXPECT_EQ(nebis_finish_async(call.get(), &paid), NEBIS_MISUSE);
    ASSERT_EQ(loop.next(), call.get());
    EXPECT_FALSE(loop.readable(0));
    EXPECT_EQ(nebis_get_context(call.get()), &context);
    ASSERT_TRUE(runs(call));
    EXPECT_EQ(text(nebis_get_attempt(call.get())->key), "1");
    EXPECT_TRUE(nebis_holds_lease(call.get()));

    EXPECT_EQ(nebis_finish(call.get(), &paid), NEBIS_MISUSE);
    finish_async(call.get(), paid);
    EXPECT_EQ(nebis_finish_async(call.get(), &paid), NEBIS_MISUSE);
    EXPECT_EQ(nebis_cancel(call.get()), NEBIS_OK);
    ASSERT_EQ(loop.next(), call.get());
    EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_FRESH);
    EXPECT_TRUE(answer(call).recorded);
    EXPECT_EQ(text(answer(loop.ready(program.add(), "1")).response.body), "paid");
    EXPECT_EQ(text(answer(loop.ready(program.add(), "")).problem), "key-missing");
    EXPECT_FALSE(loop.readable(0));
}

TEST_P(CAsync, no_crash_is_simulated_while_the_result_is_being_stored) {
    const Program program = open();
    const EventLoop loop;
    const Call call = loop.ready(program.add(), "1");
    finish_async(call.get(), result("paid"));
    EXPECT_EQ(nebis_simulate_crash(call.get()), NEBIS_MISUSE);
    ASSERT_EQ(loop.next(), call.get());
    EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_FRESH);
    EXPECT_TRUE(answer(call).recorded);
}

TEST_P(CAsync, hundreds_of_waiting_duplicates_need_no_thread) {
    const Program program = open();
    auto* const pay = waiting(program);
    const EventLoop loop;
    const Call owner = loop.ready(pay, "1");
    std::vector<Call> duplicates;
    duplicates.push_back(loop.begin(pay, "1"));  // the engine starts its timer thread on first use
    ASSERT_TRUE(has_waiting(program, 1));
    const auto threads = thread_count();
    while (duplicates.size() < 500) duplicates.push_back(loop.begin(pay, "1"));
    ASSERT_TRUE(has_waiting(program, duplicates.size()));
    EXPECT_FALSE(loop.readable(0));
    EXPECT_LE(thread_count(), threads);

    finish_async(owner.get(), result("paid"));
    for (std::size_t i = 0; i <= duplicates.size(); ++i) loop.next();
    EXPECT_LE(thread_count(), threads);
    EXPECT_EQ(answer(owner).outcome, NEBIS_OUTCOME_FRESH);
    for (const Call& duplicate : duplicates) {
        ASSERT_EQ(answer(duplicate).outcome, NEBIS_OUTCOME_REPLAYED);
        ASSERT_EQ(text(answer(duplicate).response.body), "paid");
    }
}

TEST_P(CAsync, cancelling_ends_a_wait_and_leaves_the_owner_alone) {
    const Program program = open();
    const EventLoop loop;
    const Call owner = loop.ready(waiting(program), "1");
    const Call duplicate = loop.begin(waiting(program), "1");
    must(nebis_cancel(duplicate.get()));
    ASSERT_EQ(loop.next(), duplicate.get());
    EXPECT_EQ(answer(duplicate).outcome, NEBIS_OUTCOME_IN_PROGRESS);
    EXPECT_TRUE(nebis_holds_lease(owner.get()));
}

TEST_P(CAsync, cancelling_before_or_after_the_claim_frees_the_key) {
    const Program program = open();
    const EventLoop loop;
    for (const char* mode : {"mode=execute", "mode=mark"}) {
        auto* const pay = program.add({mode}, std::string(mode).substr(5).c_str());
        for (int round = 0; round < 40; ++round) {
            const std::string key = std::to_string(round);
            const Call call = loop.begin(pay, key);
            if (round % 2 == 0) {
                ASSERT_TRUE(loop.readable());  // claimed, but not yet taken
            }
            must(nebis_cancel(call.get()));
            ASSERT_EQ(loop.next(), call.get());
            ASSERT_EQ(answer(call).outcome, NEBIS_OUTCOME_IN_PROGRESS) << mode << round;
            EXPECT_EQ(nebis_get_attempt(call.get()), nullptr);
            ASSERT_TRUE(runs(begin(pay, key))) << mode << round;
        }
    }
}

TEST_P(CAsync, waiting_duplicates_run_one_at_a_time_after_a_failure_without_an_effect) {
    const Program program = open();
    const EventLoop loop, other_loop;
    const Call first = loop.ready(waiting(program), "1");
    const Call second = other_loop.begin(waiting(program), "1"), third = other_loop.begin(waiting(program), "1");
    ASSERT_TRUE(has_waiting(program, 2));
    finish_async(first.get(), result("the form has errors", NEBIS_NOT_EXECUTED));
    nebis_call* const next = other_loop.next();
    const bool second_runs = next == second.get();
    ASSERT_TRUE(runs(second_runs ? second : third));
    ASSERT_TRUE(has_waiting(program, 1));
    finish_async(next, result("paid"));
    other_loop.next();
    other_loop.next();
    EXPECT_EQ(text(answer(second_runs ? third : second).response.body), "paid");
}

TEST_P(CAsync, a_waiting_duplicate_takes_over_a_cancelled_claim) {
    const Program program = open();
    const EventLoop loop, other_loop;
    const Call first = loop.begin(waiting(program), "1");
    ASSERT_TRUE(loop.readable());
    const Call duplicate = other_loop.begin(waiting(program), "1");
    ASSERT_TRUE(has_waiting(program, 1));
    must(nebis_cancel(first.get()));
    ASSERT_EQ(other_loop.next(), duplicate.get());
    EXPECT_TRUE(runs(duplicate));
}

TEST_P(CAsync, a_waiting_duplicate_takes_over_a_claim_that_was_cancelled_after_the_hand_over) {
    const Program program = open();
    const EventLoop loop, other_loop;
    const Call first = loop.ready(waiting(program), "1");
    const Call duplicate = other_loop.begin(waiting(program), "1");
    ASSERT_TRUE(has_waiting(program, 1));
    EXPECT_EQ(nebis_cancel(first.get()), NEBIS_MISUSE);
    finish_async(first.get(), result("cancelled", NEBIS_NOT_EXECUTED));
    ASSERT_EQ(other_loop.next(), duplicate.get());
    EXPECT_TRUE(runs(duplicate));
}

TEST_P(CAsync, a_call_that_was_handed_over_is_never_released_by_cancelling) {
    const Program program = open();
    auto* const pay = program.add();
    const EventLoop loop;
    const Call not_started = loop.ready(pay, "1");
    EXPECT_EQ(nebis_cancel(not_started.get()), NEBIS_MISUSE);
    EXPECT_STREQ(nebis_last_error_code(), "handler-running");
    finish_async(not_started.get(), result("cancelled", NEBIS_NOT_EXECUTED));
    ASSERT_EQ(loop.next(), not_started.get());
    EXPECT_TRUE(runs(loop.ready(pay, "1")));  // and is freed without a result
    EXPECT_TRUE(eventually([&] { return inspect(pay, "1")->status == NEBIS_RECORD_UNKNOWN; }));
    EXPECT_FALSE(loop.readable(0));
}

TEST_P(CAsync, freeing_a_pending_call_gives_back_its_claim_and_keeps_its_result) {
    const Program program = open();
    auto* const pay = program.add();
    EventLoop loop;
    Call claimed = loop.begin(pay, "claimed");
    ASSERT_TRUE(loop.readable());
    claimed.reset();
    EXPECT_FALSE(loop.readable(0));
    EXPECT_TRUE(is_free(pay, "claimed"));

    finish_async(loop.ready(pay, "finished").get(), result("paid"));
    EXPECT_TRUE(eventually([&] { return inspect(pay, "finished")->status == NEBIS_RECORD_SUCCESS; }));

    const Call orphan = loop.begin(pay, "orphan");
    ASSERT_TRUE(loop.readable());
    loop.close();
    EXPECT_TRUE(is_free(pay, "orphan"));
}

TEST_P(CAsync, closing_the_engine_answers_pending_calls) {
    Program program = open();
    const EventLoop loop;
    std::vector<Call> calls;
    calls.reserve(100);
    for (int i = 0; i < 100; ++i) calls.push_back(loop.begin(waiting(program), std::to_string(i % 10)));
    program.close();
    for (std::size_t i = 0; i < calls.size(); ++i) loop.next();
    for (const Call& call : calls) ASSERT_FALSE(runs(call));
    calls.clear();

    const Program restarted = open();
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(runs(begin(waiting(restarted), std::to_string(i)))) << i;
}

TEST_P(CAsync, another_thread_may_cancel_while_the_loop_takes_calls) {
    const Program program = open();
    auto* const pay = program.add();
    const EventLoop loop;
    for (int round = 0; round < 100; ++round) {
        const std::string key = std::to_string(round);
        const Call call = loop.begin(pay, key);
        auto cancelled = std::async(std::launch::async, [&] { return nebis_cancel(call.get()) == NEBIS_OK; });
        ASSERT_EQ(loop.next(), call.get());
        ASSERT_NE(cancelled.get(), runs(call));
        if (!runs(call)) {
            ASSERT_TRUE(runs(begin(pay, key)));
        }
    }
}

TEST_P(CAsync, blocked_resolvers_delay_no_other_call) {
    std::promise<void> release;
    std::shared_future<void> released = release.get_future().share();
    const nebis_resolver resolver = [](void* context, const nebis_question*, nebis_resolution* resolution) {
        static_cast<std::shared_future<void>*>(context)->wait_for(std::chrono::seconds(60));
        const nebis_result found = result("receipt");
        nebis_resolve(resolution, &found);
    };
    const Program program = open();
    const std::array<const char*, 3> settings{"own-key=the order's number", "on-unknown=ask", nullptr};
    nebis_operation* pay = nullptr;
    must(nebis_register_with_resolver(program.get(), "pay", settings.data(), resolver, &released, &pay));
    constexpr int unknown_keys = 40;  // more than the resolvers have threads
    for (int i = 0; i < unknown_keys; ++i) finish(begin(pay, std::to_string(i)), result("timed out", NEBIS_UNKNOWN));
    const EventLoop loop;
    std::vector<Call> retries;
    retries.reserve(unknown_keys);
    for (int i = 0; i < unknown_keys; ++i) retries.push_back(loop.begin(pay, std::to_string(i)));
    EXPECT_TRUE(runs(EventLoop().ready(pay, "new")));
    release.set_value();
    for (int i = 0; i < unknown_keys; ++i) loop.next();
    for (const Call& retry : retries) EXPECT_EQ(text(answer(retry).response.body), "receipt");
}

TEST(CAsyncLimits, a_claim_whose_lease_has_ended_is_not_handed_over) {
    const Program program;
    auto* const pay = program.add({"lock-expire-millis=1000", "lock-renew.enabled=false", "on-unknown=retry"});
    const EventLoop loop;
    const Call late = loop.begin(pay, "1");
    ASSERT_TRUE(eventually([&] { return runs(begin(pay, "1")); }));
    ASSERT_EQ(loop.next(), late.get());
    EXPECT_FALSE(runs(late));
}

TEST(CAsyncLimits, an_own_transaction_is_refused) {
    const TemporaryFolder folder;
    const Program program({}, "{driver: sqlite, create-schema: true, path: " + folder.file("shop.db") + "}");
    const EventLoop loop;
    for (auto* const pay : {program.add({"mode=atomic"}, "a"), program.add({"own-transaction=true"}, "b")}) {
        EXPECT_THAT(error_of([&] { loop.begin(pay, "1"); }), HasSubstr("call nebis_begin from a thread pool"));
        EXPECT_STREQ(nebis_last_error_code(), "own-transaction");
        EXPECT_EQ(inspect(pay, "1"), nullptr);
    }
}

}  // namespace
}  // namespace nebis::test::c
