// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/batch_queue.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace nebis::runtime {
namespace {

using std::chrono::steady_clock;

struct Told final : Job {
    explicit Told(const std::shared_ptr<const std::string>& key)
        : Job(0, *key, steady_clock::now() + std::chrono::hours(1), key) {}
    void fail(const Error&) override {}
    std::atomic<int> carried{0}, told{0};
    std::optional<ErrorKind> lost;
};

struct Listener final : JobSink {
    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override {
        auto& one = static_cast<Told&>(*job);
        if (lost) one.lost = lost->kind();
        ++one.told;
    }
};

/// The driver of a store: it trusts that a batch is sorted, each key once.
struct Driver final : BatchRunner {
    void run(std::span<Job* const> batch) noexcept override {
        for (std::size_t i = 0; i < batch.size(); ++i) {
            ++static_cast<Told*>(batch[i])->carried;
            if (i > 0 && batch[i - 1]->key() >= batch[i]->key()) ++disorders;
        }
        std::this_thread::yield();
    }
    void overdue(Deadline) noexcept override {}
    std::atomic<int> disorders{0};
};

struct Ends {
    int sent = 0, not_sent = 0, not_known = 0;
    bool all_seen() const { return sent > 0 && not_sent > 0 && not_known > 0; }
};

/// Everybody's time is over after each `pause`, while requests come, go out and come back.
void race(std::chrono::microseconds pause, Ends& ends) {
    constexpr int askers = 4, each = 5'000;
    const auto driver = std::make_shared<Driver>();
    const auto listener = std::make_shared<Listener>();
    std::vector<std::vector<std::shared_ptr<Told>>> jobs(askers);
    {
        BatchQueue queue(driver, {.slots = 2, .queue_max = 100'000});
        const std::jthread impatience([&](const std::stop_token& over) {
            while (!over.stop_requested()) {
                queue.sweep(steady_clock::now() + std::chrono::hours(2));
                std::this_thread::sleep_for(pause);
            }
        });
        std::vector<std::jthread> threads;
        for (int asker = 0; asker < askers; ++asker) {
            threads.emplace_back([&, asker] {
                for (int i = 0; i < each; ++i) {
                    auto job = std::make_shared<Told>(std::make_shared<const std::string>(std::to_string(i * 7 % 64)));
                    job->sink = listener;
                    jobs[static_cast<std::size_t>(asker)].push_back(job);
                    queue.submit(std::move(job));
                    if (i % 16 == 0) std::this_thread::yield();
                }
            });
        }
        threads.clear();
        queue.stop();
    }
    EXPECT_EQ(driver->disorders.load(), 0);
    for (const auto& of_one : jobs) {
        for (const auto& job : of_one) {
            ASSERT_EQ(job->told.load(), 1);
            ASSERT_EQ(job->carried.load(), job->lost == ErrorKind::unavailable ? 0 : 1);
            ++(!job->lost ? ends.sent : job->lost == ErrorKind::unavailable ? ends.not_sent : ends.not_known);
        }
    }
}

// Which ends a race has is the scheduler's choice: on a busy machine a sweep falls into each of the driver's yields,
// and nobody is answered. So it is run again, with longer pauses, until there was each. Every race is judged.
TEST(QueueRace, whoever_is_told_that_nothing_was_sent_is_told_the_truth) {
    using namespace std::chrono_literals;
    Ends ends;
    for (auto pause = 50us; pause < 100ms && !ends.all_seen(); pause *= 2) ASSERT_NO_FATAL_FAILURE(race(pause, ends));
    EXPECT_GT(ends.sent, 0);
    EXPECT_GT(ends.not_sent, 0);
    EXPECT_GT(ends.not_known, 0);
}

}  // namespace
}  // namespace nebis::runtime
