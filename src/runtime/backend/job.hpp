// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"
#include "runtime/backend/store_deadline.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

namespace nebis::runtime {

class Job;

/// Receives the result of a job that no thread blocks for.
class JobSink {
public:
    /// Called once, by a worker or the timer thread. If `lost` is set, the job did not end in time and its result must
    /// not be read.
    virtual void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept = 0;

protected:
    ~JobSink() = default;
};

/// For a job whose result is not needed, but which must time out.
class IgnoreResult final : public JobSink {
    void job_done(const std::shared_ptr<Job>&, std::optional<Error>) noexcept override {}
};

/// Queues the follow-up job for a blocked caller, which saves one wake-up.
class Continuation {
public:
    /// Called by the worker that ran `job`; the caller stays blocked meanwhile. Returns true if
    /// `BatchQueue::queue_after` accepted the next job, after which the caller may be gone. On false the caller is
    /// woken. Never blocks.
    virtual bool pass_on(const std::shared_ptr<Job>& job) noexcept = 0;

protected:
    ~Continuation() = default;
};

/// One request in a BatchQueue. The caller and the worker share it, because a stuck driver may use it long after the
/// caller's deadline. `owner` keeps the data behind its views alive.
class Job {
public:
    /// queued → running → done. At the caller's deadline, queued becomes dropped and running becomes lost.
    /// With a relay: running → relaying → relayed → done.
    enum class State : std::uint32_t { queued, running, done, dropped, lost, relaying, relayed };

    Job(unsigned kind, std::string_view key, const StoreDeadline& deadline, std::shared_ptr<const void> owner)
        : kind_(kind), key_(key), deadline_(deadline), owner_(std::move(owner)) {}
    virtual ~Job() = default;
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;

    /// Sets the result to this error. Called only by the thread that runs the job.
    virtual void fail(const Error& error) = 0;

    /// Whether `relay` can continue from the result. Called only by the thread that runs the job.
    virtual bool leads_on() const noexcept { return false; }

    unsigned kind() const noexcept { return kind_; }
    std::string_view key() const noexcept { return key_; }
    /// It may be later at the next call.
    Deadline deadline() const noexcept { return signs ? deadline_.current(*signs) : deadline_.first; }
    bool store_is_slow() const noexcept { return signs && signs->is_slow(std::chrono::steady_clock::now()); }
    const StoreDeadline& limits() const noexcept { return deadline_; }

    bool take() noexcept { return exchange_if(State::queued, State::running); }

    /// Marks the job as done. Returns false if the caller has given up.
    bool finish() noexcept { return exchange_if(State::running, State::done); }

    /// Called by the worker before `finish`. Returns true if the relay handled the job, so that nothing is left to do.
    static bool pass_on(const std::shared_ptr<Job>& job) noexcept;
    /// Records that this job's caller is blocked on `job`, which already has its result.
    void follow(std::shared_ptr<Job> job) noexcept;

    /// Gives the job up. Returns an error whose kind says whether it may have been applied, or nothing if it is done.
    std::optional<Error> abandon();
    bool lost() const noexcept { return state_.load(std::memory_order_acquire) == std::uint32_t(State::lost); }
    /// Neither done nor given up.
    bool open() const noexcept { return state_.load(std::memory_order_acquire) <= std::uint32_t(State::running); }

    /// Blocks until it is done or relayed, or abandons it at its deadline.
    std::optional<Error> wait();
    void wake() noexcept;
    /// Wakes the callers in `next`. Called by this job's caller, or by the worker if the caller has given up.
    void wake_next() noexcept;

    std::shared_ptr<JobSink> sink;       ///< null if a thread blocks in `wait` or the result is not needed
    Continuation* relay = nullptr;       ///< only for a caller that blocks
    bool changes = true;                 ///< a write: without a reply it may have been applied
    std::size_t bytes = 0;               ///< of the response that it writes
    const SignsOfLife* signs = nullptr;  ///< of its store; set before the job is queued
    // Used by the queue.
    bool blocks = false;  ///< the caller is in `wait`
    std::uint64_t order = 0;
    Deadline queued{};                         ///< when it was queued; the epoch if it ran at once
    std::array<std::shared_ptr<Job>, 2> next;  ///< finished jobs whose callers are still to be woken

private:
    bool exchange_if(State from, State to) noexcept {
        auto expected = std::uint32_t(from);
        return state_.compare_exchange_strong(expected, std::uint32_t(to), std::memory_order_acq_rel);
    }

    const unsigned kind_;
    const std::string_view key_;
    const StoreDeadline deadline_;
    const std::shared_ptr<const void> owner_;
    std::shared_ptr<Job> before_;  ///< see `follow`
    std::atomic<std::uint32_t> state_{std::uint32_t(State::queued)};
};

}  // namespace nebis::runtime
