// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>

namespace nebis::runtime {

/// Decides whether an expired lease means that its owner is dead. After start-up and after a store outage it does not,
/// because owners may have been unable to renew; they get one more lease. An outage shows as a failed call or as a call
/// that stalled. **Threads**: safe.
class RecoveryGrace {
public:
    using Clock = std::chrono::steady_clock;

    explicit RecoveryGrace(Clock::time_point start) noexcept : start_(start) {}

    /// A new process cannot know whether the store was down until just now. An owner that lives tries again within
    /// seconds, however long its lease is, so this period has a limit.
    Clock::time_point end_of_start(std::chrono::milliseconds lease) const noexcept {
        return disabled_ ? start_ : start_ + std::min<std::chrono::milliseconds>(lease, max_start_period);
    }
    /// From now on, every expired lease counts as a death.
    void disable() noexcept { disabled_ = true; }

    void failed() noexcept { troubled_ = true; }
    /// True if a call has failed and no write has succeeded since.
    bool troubled() const noexcept { return troubled_; }
    /// Only a write ends an outage: a store may answer reads while it accepts no renewals.
    void wrote(Clock::time_point now) noexcept {
        healthy_since_ = now;  // set first, so that `spares` is true throughout
        troubled_ = false;
    }
    void waited(Clock::time_point sent, Clock::time_point answered) noexcept {
        for (std::size_t size = 0; size < stall_ended_.size() && answered - sent >= stall(size); ++size)
            stall_ended_[size] = answered;
    }

    bool spares(std::chrono::milliseconds lease, Clock::time_point now) const noexcept {
        if (disabled_) return false;
        if (troubled_ || now < end_of_start(lease) || now < healthy_since_.load() + lease) return true;
        // Two thirds of a lease remain when its renewal is due. Much shorter stalls are ignored, or a slow store would
        // suspend recovery indefinitely.
        std::size_t size = 0;
        while (size + 1 < stall_ended_.size() && stall(size + 1) <= lease / 2) ++size;
        const Clock::time_point ended = stall_ended_[size].load();
        return ended != Clock::time_point() && now < ended + lease;  // the clock may have started a moment ago
    }

private:
    static constexpr std::chrono::seconds max_start_period{30};

    static constexpr std::chrono::milliseconds stall(std::size_t size) noexcept {
        return std::chrono::milliseconds(500 << size);
    }

    const Clock::time_point start_;
    std::atomic<bool> disabled_{false};
    std::atomic<bool> troubled_{false};
    std::atomic<Clock::time_point> healthy_since_{Clock::time_point::min()};  ///< the end of the last outage
    std::array<std::atomic<Clock::time_point>, 8> stall_ended_{};  ///< for each size, when the last such stall ended
};

}  // namespace nebis::runtime
