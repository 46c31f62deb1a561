// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/job.hpp"

#include <array>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

namespace nebis::runtime {

/// Sends a batch to a store or lock service and sets the result of every job. Within each kind the keys are sorted and
/// unique.
class BatchRunner {
public:
    virtual ~BatchRunner() = default;
    virtual void run(std::span<Job* const> batch) noexcept = 0;
    /// A job was given up while it ran: the driver is slow or stuck.
    virtual void overdue(Deadline) noexcept {}
    /// A job was refused because the queue is full.
    virtual void refused() noexcept {}
};

/// The queue of one store or lock service. The next batch is whatever arrived while the last one was in flight, so an
/// idle queue adds no delay and a busy one shares commits.
///
/// A blocking caller that finds the queue idle runs its job on its own thread. All other jobs are run by a few workers,
/// each of which continues until the queue is empty. **Threads**: safe.
class BatchQueue {
public:
    static constexpr unsigned max_kinds = 8;

    struct Options {
        unsigned slots = 1;  ///< batches in flight at once
        std::size_t batch_max = 64;
        std::size_t queue_max = 10'000;
        /// The group of each kind. Kinds of the same group may share a batch.
        std::array<unsigned char, max_kinds> group{0, 1, 2, 3, 4, 5, 6, 7};
        unsigned urgent = max_kinds;  ///< this group overtakes the others, but not twice in a row (renewals)
        unsigned always_taken = 0;    ///< a bit for each kind that a full queue still accepts
        /// A bit for each kind that locks an existing row until its batch has committed. While the store is slow, a job
        /// of such a kind stays queued until its row is free, because its whole batch would wait for it. That holds for
        /// urgent jobs too: renewals that follow each other would keep a result's row locked for good.
        unsigned locks_row = 0;
        std::string what = "store";  ///< for messages
        /// Schedules a call of `sweep`, and may be called again with an earlier time. Must not call the queue itself.
        std::function<void(Deadline)> arm = {};
    };

    BatchQueue(std::shared_ptr<BatchRunner> runner, Options options);
    ~BatchQueue();
    BatchQueue(const BatchQueue&) = delete;
    BatchQueue& operator=(const BatchQueue&) = delete;

    /// Blocks until the job has its result. Returns an error if the queue is full or stopped, or the deadline passes.
    /// With `needs_worker`, an idle queue does not run the job on this thread.
    std::optional<Error> run(const std::shared_ptr<Job>& job, bool needs_worker = false);

    /// For a `Continuation`: queues `job` for the caller that is blocked on `before`. Returns false if the queue is
    /// full or `job` has the earlier deadline.
    bool queue_after(const std::shared_ptr<Job>& before, const std::shared_ptr<Job>& job);
    /// The rest of `run`, for that caller.
    std::optional<Error> await(Job& job);

    /// Returns at once and later calls `job->sink`. A refusal is reported on the calling thread.
    void submit(std::shared_ptr<Job> job);
    /// For jobs without a sink. No worker starts before all are queued. Those that do not fit are dropped.
    void submit_together(const std::vector<std::shared_ptr<Job>>& jobs);

    /// If the queue is idle, runs the jobs as one batch on this thread, and calls their sinks in order. Otherwise
    /// returns false. The jobs are of different kinds, and `second` may be null.
    bool try_run_now(const std::shared_ptr<Job>& first, const std::shared_ptr<Job>& second);

    /// While it is allowed, the next job may start one batch more than `Options::slots`. Returns true if this
    /// call has taken that slot away.
    bool allow_extra_slot(bool allowed) noexcept;

    /// Reports the bytes that a batch has read for each job. Later batches are kept small enough for such replies.
    void note_reply_bytes(std::size_t each) noexcept;

    /// Times out the overdue jobs that have a sink. Scheduled through `Options::arm`.
    void sweep(Deadline now);

    std::size_t depth() const;
    /// Batches in flight.
    std::size_t busy() const;

    /// Refuses new jobs and waits a bounded time for the workers. A worker that is stuck in the driver is detached.
    /// Must not be called by a worker.
    void stop();

private:
    struct State;
    static void work(const std::shared_ptr<State>& state);

    std::shared_ptr<State> state_;
};

}  // namespace nebis::runtime
