// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <vector>

namespace nebis::runtime {

/// Decides whether an expired lease means that its owner is dead. After start-up and after a store outage it does not,
/// because owners may have been unable to renew; they get one more lease. An outage shows as a failed call or as a call
/// that stalled, which a write does after one second. **Threads**: safe.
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

    /// The write counts as unanswered until `write_ended` is called with the same time.
    void write_sent(Clock::time_point sent) {
        const std::lock_guard lock(mutex_);
        unanswered_.push_back(sent);
        oldest_unanswered_ = std::min(oldest_unanswered_.load(), sent);
    }
    void write_ended(Clock::time_point sent, Clock::time_point now) noexcept {
        waited(sent, now);
        const std::lock_guard lock(mutex_);
        if (now - sent >= slow_write) {
            if (sent > slow_write_ended_.load() + max_slow_period) slow_since_ = sent;
            slow_write_ended_ = now;
        }
        unanswered_.erase(std::ranges::find(unanswered_, sent));
        oldest_unanswered_ = unanswered_.empty() ? Clock::time_point::max() : std::ranges::min(unanswered_);
    }
    /// True if a write that was sent by that time is still unanswered.
    bool awaits_write(Clock::time_point sent_by) const noexcept { return oldest_unanswered_.load() <= sent_by; }

    bool spares(std::chrono::milliseconds lease, Clock::time_point now) const noexcept {
        if (disabled_) return false;
        if (troubled_ || now < end_of_start(lease) || now < healthy_since_.load() + lease) return true;
        // Two thirds of a lease remain when its renewal is due, so a living owner survives much shorter stalls. They
        // count only for a while, or a store that stays slow would keep the keys of dead owners indefinitely.
        std::size_t size = 0;
        while (size + 1 < stall_ended_.size() && stall(size + 1) <= lease / 2) ++size;
        if (awaits_write(now - stall(size))) return true;
        const bool has_new_stall = awaits_write(now - slow_write);
        const Clock::time_point slow_ended = slow_write_ended_.load();
        const bool stays_slow = now < slow_ended + max_slow_period && slow_ended > slow_since_.load() + max_slow_period;
        if (!stays_slow && (has_new_stall || now < slow_ended + lease)) return true;
        const Clock::time_point ended = stall_ended_[size].load();
        return ended != Clock::time_point() && now < ended + lease;  // the clock may have started a moment ago
    }

private:
    static constexpr std::chrono::seconds max_start_period{30};
    static constexpr std::chrono::seconds slow_write{1}, max_slow_period{60};

    static constexpr std::chrono::milliseconds stall(std::size_t size) noexcept {
        return std::chrono::milliseconds(500 << size);
    }

    const Clock::time_point start_;
    std::atomic<bool> disabled_{false};
    std::atomic<bool> troubled_{false};
    std::atomic<Clock::time_point> healthy_since_{Clock::time_point::min()};  ///< the end of the last outage
    std::array<std::atomic<Clock::time_point>, 8> stall_ended_{};  ///< for each size, when the last such stall ended
    std::mutex mutex_;
    std::vector<Clock::time_point> unanswered_;  ///< when each was sent
    std::atomic<Clock::time_point> oldest_unanswered_{Clock::time_point::max()};
    /// The start and the end of the latest series of slow writes.
    std::atomic<Clock::time_point> slow_since_{Clock::time_point::min()}, slow_write_ended_{Clock::time_point::min()};
};

}  // namespace nebis::runtime
