// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/batch_queue.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <future>
#include <mutex>
#include <new>
#include <string>
#include <thread>
#include <utility>
#include <vector>

/// D3: one queue, whatever arrived meanwhile is the next batch, each request keeps its own deadline.
namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

struct TestJob final : Job {
    TestJob(unsigned kind, const std::shared_ptr<const std::string>& key, milliseconds time)
        : Job(kind, *key, steady_clock::now() + time, key) {}
    void fail(const Error&) override { failed = true; }
    bool leads_on() const noexcept override { return true; }
    bool failed = false;
    std::thread::id carried_by;
};

std::shared_ptr<TestJob> job(std::string key, milliseconds time = milliseconds(10'000), unsigned kind = 0) {
    return std::make_shared<TestJob>(kind, std::make_shared<const std::string>(std::move(key)), time);
}

/// Remembers what it carried; stands still while it is told to.
class TestCarrier final : public BatchRunner {
public:
    void run(std::span<Job* const> batch) noexcept override {
        std::unique_lock lock(mutex);
        std::vector<std::string> keys;
        for (Job* one : batch) {
            // Copying megabytes under a sanitizer outlasts what a queue that stops waits for its driver.
            keys.push_back(std::to_string(one->kind()) + std::string(one->key().substr(0, 100)));
            static_cast<TestJob*>(one)->carried_by = std::this_thread::get_id();
        }
        batches.push_back(keys);
        changed.notify_all();
        changed.wait(lock, [this] { return !closed; });
    }
    void overdue(Deadline) noexcept override { ++overdues; }
    void close() {
        const std::lock_guard lock(mutex);
        closed = true;
    }
    void open() {
        const std::lock_guard lock(mutex);
        closed = false;
        changed.notify_all();
    }
    bool wait_batches(std::size_t many) {
        std::unique_lock lock(mutex);
        return changed.wait_for(lock, std::chrono::seconds(10), [&] { return batches.size() >= many; });
    }
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<std::vector<std::string>> batches;
    std::atomic<int> overdues{0};
    bool closed = false;
};

struct TestSink final : JobSink {
    void job_done(const std::shared_ptr<Job>& one, std::optional<Error> lost) noexcept override {
        const std::lock_guard lock(mutex);
        done.emplace_back(one->key());
        errors.push_back(lost ? std::optional(lost->kind()) : std::nullopt);
        if (then) then();
        changed.notify_all();
    }
    bool wait(std::size_t many) {
        std::unique_lock lock(mutex);
        return changed.wait_for(lock, std::chrono::seconds(10), [&] { return done.size() >= many; });
    }
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<std::string> done;
    std::vector<std::optional<ErrorKind>> errors;
    std::function<void()> then;
};

struct Queue : testing::Test {
    std::shared_ptr<TestCarrier> carrier = std::make_shared<TestCarrier>();
    std::shared_ptr<TestSink> sink = std::make_shared<TestSink>();
    std::shared_ptr<TestJob> submit(BatchQueue& queue, std::shared_ptr<TestJob> one) {
        one->sink = sink;
        queue.submit(one);
        return one;
    }
};

TEST_F(Queue, a_lone_caller_carries_its_request_itself) {
    BatchQueue queue(carrier, {});
    const auto one = job("a");
    EXPECT_FALSE(queue.run(one));
    EXPECT_EQ(one->carried_by, std::this_thread::get_id());
}

TEST_F(Queue, a_job_that_nobody_waits_for_may_find_no_room) {
    BatchQueue queue(carrier, {.queue_max = 1});
    carrier->close();
    queue.submit(job("carried"));
    ASSERT_TRUE(carrier->wait_batches(1));
    for (const char* key : {"waits", "too many"}) queue.submit(job(key));
    EXPECT_EQ(queue.depth(), 1U);
    carrier->open();
    ASSERT_TRUE(carrier->wait_batches(2));
}

TEST_F(Queue, what_arrives_meanwhile_is_the_next_batch_sorted_and_without_equal_keys) {
    BatchQueue queue(carrier, {.batch_max = 4});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    for (const char* key : {"c", "a", "b", "a", "d"}) submit(queue, job(key));
    carrier->open();
    ASSERT_TRUE(sink->wait(6));
    ASSERT_EQ(carrier->batches.size(), 3U);
    EXPECT_EQ(carrier->batches[1], (std::vector<std::string>{"0a", "0b", "0c"}));
    EXPECT_EQ(carrier->batches[2], (std::vector<std::string>{"0a", "0d"}));
}

TEST_F(Queue, kinds_share_a_batch_only_within_a_group_and_the_urgent_group_goes_first) {
    BatchQueue queue(carrier, {.group = {0, 0, 1, 2, 4, 5, 6, 7}, .urgent = 1});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    submit(queue, job("x", milliseconds(10'000), 3));
    submit(queue, job("b", milliseconds(10'000), 0));
    submit(queue, job("a", milliseconds(10'000), 1));
    submit(queue, job("r", milliseconds(10'000), 2));
    carrier->open();
    ASSERT_TRUE(sink->wait(5));
    ASSERT_EQ(carrier->batches.size(), 4U);
    EXPECT_EQ(carrier->batches[1], (std::vector<std::string>{"2r"}));
    EXPECT_EQ(carrier->batches[2], (std::vector<std::string>{"3x"}));
    EXPECT_EQ(carrier->batches[3], (std::vector<std::string>{"0b", "1a"}));
}

TEST_F(Queue, large_responses_end_a_batch_early) {
    BatchQueue queue(carrier, {});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    for (const char* key : {"a", "b", "c"}) {
        const auto large = job(key);
        large->bytes = 600'000;
        submit(queue, large);
    }
    carrier->open();
    ASSERT_TRUE(sink->wait(4));
    EXPECT_EQ(carrier->batches, (std::vector<std::vector<std::string>>{{"0first"}, {"0a", "0b"}, {"0c"}}));
}

TEST_F(Queue, batches_are_small_after_large_replies) {
    BatchQueue queue(carrier, {});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    for (const char* key : {"a", "b", "c"}) submit(queue, job(key));
    queue.note_reply_bytes(600'000);
    carrier->open();
    ASSERT_TRUE(sink->wait(4));
    EXPECT_EQ(carrier->batches, (std::vector<std::vector<std::string>>{{"0first"}, {"0a", "0b"}, {"0c"}}));
}

TEST_F(Queue, the_urgent_group_takes_turns_with_the_others) {
    BatchQueue queue(carrier, {.batch_max = 1, .urgent = 1});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    for (const unsigned kind : {0U, 0U, 1U, 1U, 1U}) submit(queue, job("key", milliseconds(10'000), kind));
    carrier->open();
    ASSERT_TRUE(sink->wait(6));
    EXPECT_EQ(carrier->batches,
              (std::vector<std::vector<std::string>>{{"0first"}, {"1key"}, {"0key"}, {"1key"}, {"0key"}, {"1key"}}));
}

TEST_F(Queue, on_a_slow_store_a_job_waits_for_its_row_and_others_overtake_it) {
    SignsOfLife signs;
    signs.busy = steady_clock::now() + std::chrono::hours(1);
    BatchQueue queue(carrier, {.slots = 2, .urgent = 1, .locks_row = 0b11});
    const auto slow_job = [&](const char* key, unsigned kind) {
        auto one = job(key, milliseconds(60'000), kind);
        one->signs = &signs;
        return one;
    };
    carrier->close();
    submit(queue, slow_job("locked", 1));
    ASSERT_TRUE(carrier->wait_batches(1));
    submit(queue, slow_job("locked", 0));
    submit(queue, slow_job("free", 0));
    ASSERT_TRUE(carrier->wait_batches(2));
    EXPECT_EQ(queue.depth(), 1U);
    carrier->open();
    ASSERT_TRUE(sink->wait(3));
    EXPECT_EQ(carrier->batches, (std::vector<std::vector<std::string>>{{"1locked"}, {"0free"}, {"0locked"}}));
}

TEST_F(Queue, on_a_slow_store_an_urgent_job_waits_for_its_row_too) {
    SignsOfLife signs;
    signs.busy = steady_clock::now() + std::chrono::hours(1);
    BatchQueue queue(carrier, {.slots = 2, .urgent = 1, .locks_row = 0b11});
    carrier->close();
    for (const auto& [key, kind] : {std::pair("locked", 0U), std::pair("locked", 1U), std::pair("free", 1U)}) {
        auto one = job(key, milliseconds(60'000), kind);
        one->signs = &signs;
        submit(queue, one);
        ASSERT_TRUE(carrier->wait_batches(1));
    }
    ASSERT_TRUE(carrier->wait_batches(2));
    carrier->open();
    ASSERT_TRUE(sink->wait(3));
    EXPECT_EQ(carrier->batches, (std::vector<std::vector<std::string>>{{"0locked"}, {"1free"}, {"1locked"}}));
}

/// Else attempts at work would lose their leases, or never write down their ends, because others would like to begin.
TEST_F(Queue, some_kinds_find_room_in_a_full_queue_too) {
    BatchQueue queue(carrier, {.queue_max = 1, .always_taken = 1U << 2});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    submit(queue, job("a"));
    submit(queue, job("end", milliseconds(10'000), 2));
    submit(queue, job("b"));
    EXPECT_EQ(queue.depth(), 2U);
    {
        const std::lock_guard lock(sink->mutex);
        EXPECT_EQ(sink->done, std::vector<std::string>{"b"});
    }
    carrier->open();
    ASSERT_TRUE(sink->wait(4));
}

TEST_F(Queue, too_many_are_refused_as_overloaded) {
    BatchQueue queue(carrier, {.queue_max = 2});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    submit(queue, job("a"));
    submit(queue, job("b"));
    submit(queue, job("c"));
    {
        const std::lock_guard lock(sink->mutex);
        ASSERT_EQ(sink->done, std::vector<std::string>{"c"});
        EXPECT_EQ(sink->errors[0], ErrorKind::overloaded);
    }
    const auto lost = queue.run(job("d"));
    ASSERT_TRUE(lost);
    EXPECT_EQ(lost->kind(), ErrorKind::overloaded);
    carrier->open();
    ASSERT_TRUE(sink->wait(4));
}

/// Releases of locks come so: a full or closed queue used to crash the process.
TEST_F(Queue, what_nobody_waits_for_is_dropped_when_there_is_no_room) {
    BatchQueue queue(carrier, {.queue_max = 1});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    queue.submit(job("fits"));
    queue.submit(job("too many"));
    EXPECT_EQ(queue.depth(), 1U);
    carrier->open();
    ASSERT_TRUE(sink->wait(1));
    queue.stop();
    queue.submit(job("too late"));
}

TEST_F(Queue, deadlines_of_callers_hold_even_when_the_driver_is_stuck) {
    BatchQueue queue(carrier, {});
    carrier->close();
    submit(queue, job("blocker"));
    ASSERT_TRUE(carrier->wait_batches(1));
    const auto lost = queue.run(job("queued", milliseconds(50)));
    ASSERT_TRUE(lost);
    EXPECT_EQ(lost->kind(), ErrorKind::unavailable);  // it never left the queue
    carrier->open();
    ASSERT_TRUE(sink->wait(1));
}

// Long keys, so that it takes a while.
TEST_F(Queue, who_gives_up_while_the_batch_is_put_in_order_is_told_that_nothing_was_sent_and_nothing_is) {
    BatchQueue queue(carrier, {});
    carrier->close();
    submit(queue, job("blocker"));
    ASSERT_TRUE(carrier->wait_batches(1));
    constexpr std::size_t many = 16;
    for (std::size_t i = 0; i < many; ++i) submit(queue, job(std::string(8'000'000, 'k') + static_cast<char>('p' - i)));
    carrier->open();
    while (queue.depth() > 0) std::this_thread::yield();
    queue.sweep(steady_clock::now() + std::chrono::hours(1));
    ASSERT_TRUE(sink->wait(1 + many));
    queue.stop();
    const auto sent = std::count(sink->errors.begin(), sink->errors.end(), std::nullopt);
    const auto unsure = std::count(sink->errors.begin(), sink->errors.end(), ErrorKind::maybe_applied);
    std::size_t carried = 0;
    for (const auto& batch : carrier->batches) carried += batch.size();
    EXPECT_EQ(carried, static_cast<std::size_t>(sent + unsure));
}

TEST_F(Queue, a_request_in_a_stuck_driver_is_maybe_applied_at_its_deadline_and_its_late_result_is_dropped) {
    std::atomic<int> armed{0};
    BatchQueue queue(carrier, {.arm = [&](Deadline) { ++armed; }});
    carrier->close();
    submit(queue, job("in-flight"));
    ASSERT_TRUE(carrier->wait_batches(1));
    EXPECT_EQ(armed.load(), 1);
    queue.sweep(steady_clock::now() + std::chrono::hours(1));
    ASSERT_TRUE(sink->wait(1));
    EXPECT_EQ(sink->errors[0], ErrorKind::maybe_applied);
    EXPECT_EQ(carrier->overdues.load(), 1);
    carrier->open();
    queue.stop();
    EXPECT_EQ(sink->done.size(), 1U);
}

TEST_F(Queue, a_job_keeps_its_deadline_when_the_timer_of_another_job_fails) {
    const auto first = job("first");
    const auto second = job("second", milliseconds(20'000));
    std::function<void(Deadline)> arm;
    BatchQueue queue(carrier, {.arm = [&](Deadline when) { arm(when); }});
    std::future<void> submitted;
    std::vector<Deadline> scheduled;
    arm = [&](Deadline when) {
        if (when != first->deadline()) return scheduled.push_back(when);
        submitted = std::async(std::launch::async, [&] { submit(queue, second); });
        // This wait may time out: the queue is free to hold the second job back until the failure is known.
        submitted.wait_for(milliseconds(200));
        throw std::bad_alloc();
    };
    carrier->close();
    queue.submit(job("occupies the worker"));
    ASSERT_TRUE(carrier->wait_batches(1));

    submit(queue, first);
    submitted.get();
    EXPECT_EQ(scheduled, std::vector{second->deadline()});
    for (const Deadline when : std::exchange(scheduled, {})) queue.sweep(when);
    EXPECT_EQ(sink->done, (std::vector<std::string>{"first", "second"}));
    EXPECT_EQ(sink->errors, std::vector(2, std::optional(ErrorKind::unavailable)));
    carrier->open();
}

TEST_F(Queue, callbacks_of_a_large_batch_are_called_by_a_second_thread_as_well) {
    struct Meeting final : JobSink {
        void job_done(const std::shared_ptr<Job>&, std::optional<Error>) noexcept override {
            std::unique_lock lock(mutex);
            threads.push_back(std::this_thread::get_id());
            changed.notify_all();
            // The first one stays until another thread has come; were there none, the others would wait behind it.
            const auto another = [this] {
                return std::any_of(threads.begin(), threads.end(), [&](auto id) { return id != threads.front(); });
            };
            if (met) met = changed.wait_for(lock, std::chrono::seconds(10), another);
        }
        std::mutex mutex;
        std::condition_variable changed;
        std::vector<std::thread::id> threads;
        bool met = true;
    };
    constexpr std::size_t many = 64;
    const auto meeting = std::make_shared<Meeting>();
    {
        BatchQueue queue(carrier, {});
        carrier->close();
        submit(queue, job("first"));
        ASSERT_TRUE(carrier->wait_batches(1));
        for (std::size_t i = 0; i < many; ++i) {
            const auto one = job("k" + std::to_string(i));
            one->sink = meeting;
            queue.submit(one);
        }
        carrier->open();
        std::unique_lock lock(meeting->mutex);
        EXPECT_TRUE(meeting->changed.wait_for(lock, std::chrono::seconds(20), [&] {
            return meeting->threads.size() == many;
        })) << "each is called once";
    }
    EXPECT_TRUE(meeting->met);
    EXPECT_EQ(meeting->threads.size(), many);
}

TEST_F(Queue, a_blocking_call_from_a_callback_of_the_same_queue_does_not_wait_for_itself) {
    BatchQueue queue(carrier, {});
    std::optional<Error> nested = Error(ErrorKind::internal, "not run");
    sink->then = [&] { nested = queue.run(job("nested")); };
    submit(queue, job("a"));
    ASSERT_TRUE(sink->wait(1));
    EXPECT_FALSE(nested);
}

TEST_F(Queue, a_blocking_call_from_the_callback_of_an_expired_request_does_not_wait_for_itself) {
    BatchQueue queue(carrier, {});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    struct Asker final : JobSink {
        explicit Asker(BatchQueue& asked) : queue(asked) {}
        void job_done(const std::shared_ptr<Job>&, std::optional<Error> lost) noexcept override {
            expired = lost.has_value();
            answered = !queue.run(job("nested", milliseconds(2'000)));
            over = true;
        }
        BatchQueue& queue;
        std::atomic<bool> expired{false}, answered{false}, over{false};
    };
    const auto asker = std::make_shared<Asker>(queue);
    const auto late = job("late", milliseconds(1));
    late->sink = asker;
    queue.submit(late);
    while (steady_clock::now() <= late->deadline()) std::this_thread::yield();
    carrier->open();
    for (const auto until = steady_clock::now() + std::chrono::seconds(10);
         !asker->over && steady_clock::now() < until;)
        std::this_thread::yield();
    EXPECT_TRUE(asker->expired);
    EXPECT_TRUE(asker->answered);
}

TEST_F(Queue, sleepers_are_all_woken_though_those_who_should_wake_them_have_left) {
    BatchQueue queue(carrier, {});
    carrier->close();
    submit(queue, job("first"));
    ASSERT_TRUE(carrier->wait_batches(1));
    constexpr std::size_t callers = 20;
    const auto leaves = [](std::size_t i) { return i < 2 || i % 3 == 0; };
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < callers; ++i) {
        threads.emplace_back([&, i] {
            const auto one = job(std::to_string(i), milliseconds(leaves(i) ? 3'000 : 30'000));
            EXPECT_EQ(queue.run(one).has_value(), leaves(i));
            EXPECT_EQ(steady_clock::now() >= one->deadline(), leaves(i)) << i;
        });
        while (queue.depth() <= i) std::this_thread::yield();
    }
    sink->then = [&] { carrier->close(); };  // between the two batches
    carrier->open();
    for (std::size_t i = 0; i < callers; ++i)
        if (leaves(i)) threads[i].join();
    carrier->open();
    for (std::size_t i = 0; i < callers; ++i)
        if (!leaves(i)) threads[i].join();
}

/// An asker at a busy queue, whose relay puts `second` into another one.
struct Relayed : Queue, Continuation {
    std::shared_ptr<TestCarrier> behind = std::make_shared<TestCarrier>();
    BatchQueue first_queue{carrier, {}}, second_queue{behind, {.queue_max = 1}};
    std::shared_ptr<TestJob> first, second;
    std::function<void()> meanwhile = [] {};
    bool passed = false;

    bool pass_on(const std::shared_ptr<Job>& one) noexcept override {
        meanwhile();
        passed = true;
        if (second_queue.queue_after(one, second)) return true;
        return passed = false;
    }
    std::optional<Error> ask(milliseconds for_first, milliseconds for_second) {
        carrier->close();
        submit(first_queue, job("in the way"));
        EXPECT_TRUE(carrier->wait_batches(1));
        const std::jthread opens([&] {
            while (first_queue.depth() == 0) std::this_thread::yield();
            carrier->open();
        });
        first = job("a", for_first);
        second = job("a", for_second);
        first->relay = this;
        return first_queue.run(first);
    }
    ~Relayed() override { behind->open(); }
};

TEST_F(Relayed, an_asker_sleeps_once_for_two_jobs) {
    EXPECT_FALSE(ask(milliseconds(20'000), milliseconds(20'000)));
    ASSERT_TRUE(passed);
    EXPECT_FALSE(second->open()) << "woken before the second was done";
    EXPECT_FALSE(second_queue.await(*second));
    EXPECT_LT(steady_clock::now(), first->deadline());
}

TEST_F(Relayed, who_outsleeps_the_first_deadline_is_woken_by_the_second_job) {
    behind->close();
    EXPECT_FALSE(ask(milliseconds(1'000), milliseconds(20'000)));
    ASSERT_TRUE(passed);
    const std::jthread opens([&] {
        std::this_thread::sleep_for(milliseconds(50));
        behind->open();
    });
    EXPECT_FALSE(second_queue.await(*second));
    EXPECT_LT(steady_clock::now(), second->deadline());
}

TEST_F(Relayed, the_second_deadline_holds_when_its_driver_is_stuck) {
    behind->close();
    EXPECT_FALSE(ask(milliseconds(1'000), milliseconds(1'500)));
    ASSERT_TRUE(passed);
    EXPECT_EQ(second_queue.await(*second).value().kind(), ErrorKind::maybe_applied);
    EXPECT_EQ(behind->overdues, 1);
}

TEST_F(Relayed, an_asker_does_not_leave_while_his_relay_is_at_work) {
    meanwhile = [&] { std::this_thread::sleep_until(first->deadline() + milliseconds(50)); };
    EXPECT_FALSE(ask(milliseconds(1'000), milliseconds(20'000)));
    ASSERT_TRUE(passed);
    EXPECT_FALSE(second_queue.await(*second));
}

TEST_F(Relayed, nobody_sleeps_beyond_the_deadline_of_the_second_job) {
    EXPECT_FALSE(ask(milliseconds(20'000), milliseconds(10'000)));
    EXPECT_FALSE(passed);
    EXPECT_LT(steady_clock::now(), second->deadline());
}

TEST_F(Relayed, without_room_for_the_second_job_the_asker_is_woken_at_once) {
    behind->close();
    second_queue.submit(job("carried"));
    ASSERT_TRUE(behind->wait_batches(1));
    second_queue.submit(job("waits"));
    EXPECT_FALSE(ask(milliseconds(20'000), milliseconds(20'000)));
    EXPECT_FALSE(passed);
    EXPECT_LT(steady_clock::now(), first->deadline());
}

TEST_F(Queue, many_threads_all_get_their_results) {
    BatchQueue queue(carrier, {.slots = 2});
    std::vector<std::thread> threads;
    std::atomic<int> good{0};
    for (int t = 0; t < 16; ++t)
        threads.emplace_back([&, t] {
            for (int i = 0; i < 100; ++i)
                if (!queue.run(job(std::to_string(t) + "-" + std::to_string(i)))) ++good;
        });
    for (auto& thread : threads) thread.join();
    EXPECT_EQ(good.load(), 1600);
}

TEST_F(Queue, a_closed_queue_refuses) {
    BatchQueue queue(carrier, {});
    queue.stop();
    const auto lost = queue.run(job("a"));
    ASSERT_TRUE(lost);
    EXPECT_EQ(lost->kind(), ErrorKind::unavailable);
}

}  // namespace
}  // namespace nebis::runtime
