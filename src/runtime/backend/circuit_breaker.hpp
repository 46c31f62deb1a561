// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process_pause.hpp"
#include "nebis/error.hpp"
#include "telemetry/metrics.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <mutex>

namespace nebis::runtime {

/// Whether an error counts as a failure of the server. Other errors are valid replies, such as "busy" or "denied".
inline bool is_outage(const Error& error) noexcept {
    return error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::maybe_applied;
}

/// Keeps requests from each waiting for a time-out during an outage. After `failures` failures in a row it opens and
/// refuses calls at once. After `open` it lets one trial call through (half-open), whose success closes it and whose
/// failure opens it again. **Threads**: safe.
class CircuitBreaker {
public:
    using Clock = std::chrono::steady_clock;
    using State = telemetry::BreakerState;

    CircuitBreaker(std::size_t failures, std::chrono::milliseconds open) : threshold_(failures), open_for_(open) {}

    /// Whether a call may go through. If the half-open trial never reports, another is allowed after `open`.
    bool allow(Clock::time_point now) {
        if (closed_.load(std::memory_order_acquire)) return true;
        const std::lock_guard lock(mutex_);
        if (state_ == State::closed) return true;
        if (now < next_probe_) return false;
        state_ = State::half_open;
        // If no call has come for a whole further period, for example because the process was paused, the state is
        // stale. All calls then go through until the first has a result.
        if (now < next_probe_ + open_for_) next_probe_ = now + open_for_;
        return true;
    }

    /// True when this success ended an outage.
    bool succeeded() {
        if (closed_.load(std::memory_order_acquire) && failed_in_a_row_.load(std::memory_order_relaxed) == 0)
            return false;
        const std::lock_guard lock(mutex_);
        failed_in_a_row_.store(0, std::memory_order_relaxed);
        const bool was_open = state_ != State::closed;
        state_ = State::closed;
        closed_.store(true, std::memory_order_release);
        return was_open;
    }

    /// True when this failure opened the breaker. `deadline` is that of the failed call. Calls that are overdue because
    /// this process was paused are not counted.
    bool failed(Clock::time_point now, Clock::time_point deadline) {
        if (base::process_was_paused(now, deadline)) return false;
        const std::lock_guard lock(mutex_);
        const std::size_t failed = failed_in_a_row_.load(std::memory_order_relaxed) + 1;
        failed_in_a_row_.store(failed, std::memory_order_relaxed);
        if (state_ == State::closed && failed < threshold_) return false;
        const bool opened = state_ == State::closed;
        state_ = State::open;
        closed_.store(false, std::memory_order_release);
        next_probe_ = now + open_for_;
        return opened;
    }

    State state() const {
        const std::lock_guard lock(mutex_);
        return state_;
    }

private:
    const std::size_t threshold_;
    const std::chrono::milliseconds open_for_;
    std::atomic<bool> closed_{true};  // read without the mutex while the server is healthy
    std::atomic<std::size_t> failed_in_a_row_{0};
    mutable std::mutex mutex_;
    State state_ = State::closed;
    Clock::time_point next_probe_{};
};

}  // namespace nebis::runtime
