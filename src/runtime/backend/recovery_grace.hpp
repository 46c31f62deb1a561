// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>

namespace nebis::runtime {

/// Whether a lease that is over means that its owner is dead. It doesn't after this process has started, and after the
/// store was away, for then nobody could renew: owners get one more lease. An outage shows as a call that fails, or as
/// one that was patient enough to wait it out. **Threads**: safe.
class RecoveryGrace {
public:
    using Clock = std::chrono::steady_clock;

    explicit RecoveryGrace(Clock::time_point start) noexcept : calm_since_(start) {}

    void failed() noexcept { troubled_ = true; }
    /// A call has failed, and no write has worked since.
    bool troubled() const noexcept { return troubled_; }
    /// Only a write ends the trouble: a store may answer reads while it takes no renewals.
    void wrote(Clock::time_point now) noexcept {
        calm_since_ = now;  // first, or there were a moment without trouble and without grace
        troubled_ = false;
    }
    void waited(Clock::time_point asked, Clock::time_point answered) noexcept {
        for (std::size_t size = 0; size < stall_ended_.size() && answered - asked >= stall(size); ++size)
            stall_ended_[size] = answered;
    }

    bool spares(std::chrono::milliseconds lease, Clock::time_point now) const noexcept {
        if (troubled_ || now < calm_since_.load() + lease) return true;
        // Two thirds of a lease are left when its renewal is due. Stalls far below that don't count, or a store that
        // is merely slow would keep recovery off for ever.
        std::size_t size = 0;
        while (size + 1 < stall_ended_.size() && stall(size + 1) <= lease / 2) ++size;
        return now < stall_ended_[size].load() + lease;
    }

private:
    static constexpr std::chrono::milliseconds stall(std::size_t size) noexcept {
        return std::chrono::milliseconds(500 << size);
    }

    std::atomic<bool> troubled_{false};
    std::atomic<Clock::time_point> calm_since_;
    std::array<std::atomic<Clock::time_point>, 8> stall_ended_{};  ///< the last one of at least that size
};

}  // namespace nebis::runtime
