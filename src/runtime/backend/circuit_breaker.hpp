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

/// Such an error counts as a failure of the server. Any other is an answer: "not now", "you may not", "it is damaged".
inline bool is_outage(const Error& error) noexcept {
    return error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::maybe_applied;
}

/// Keeps an outage from costing each request its time-out: after `failures` in a row it opens, and answers for the
/// broken part at once; after `open` one request may try again (half-open); its success closes, its failure opens once
/// more. **Threads**: safe.
class CircuitBreaker {
public:
    using Clock = std::chrono::steady_clock;
    using State = telemetry::BreakerState;

    CircuitBreaker(std::size_t failures, std::chrono::milliseconds open) : threshold_(failures), open_for_(open) {}

    /// May a request go through? In half-open only one may; should that one get lost, another may after `open` again.
    bool allow(Clock::time_point now) {
        if (closed_.load(std::memory_order_acquire)) return true;
        const std::lock_guard lock(mutex_);
        if (state_ == State::closed) return true;
        if (now < next_probe_) return false;
        state_ = State::half_open;
        // Nobody has asked for that long, in a pause of this process perhaps: what was believed then keeps nobody from
        // asking now, until the first of them has an answer.
        if (now < next_probe_ + open_for_) next_probe_ = now + open_for_;
        return true;
    }

    /// True when this success ended an outage.
    bool succeeded() {
        if (closed_.load(std::memory_order_acquire) && failed_in_a_row_.load(std::memory_order_relaxed) == 0)
            return false;
        const std::lock_guard lock(mutex_);
        failed_in_a_row_.store(0, std::memory_order_relaxed);
        const bool was_away = state_ != State::closed;
        state_ = State::closed;
        closed_.store(true, std::memory_order_release);
        return was_away;
    }

    /// True when this failure opened it. `deadline`: by when an answer had to be there. After a pause of its own an
    /// instance finds all its calls overdue at once; they open nothing.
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
    std::atomic<bool> closed_{true};  // what the healthy path reads
    std::atomic<std::size_t> failed_in_a_row_{0};
    mutable std::mutex mutex_;
    State state_ = State::closed;
    Clock::time_point next_probe_{};
};

}  // namespace nebis::runtime
