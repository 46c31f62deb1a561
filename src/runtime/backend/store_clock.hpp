// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <atomic>
#include <chrono>
#include <limits>
#include <optional>

namespace nebis::runtime {

inline std::int64_t millis_of(std::chrono::steady_clock::time_point time) noexcept {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

/// Estimates the offset of the store's clock from the local monotonic clock. A reply with store time n, sent at s and
/// received at r, bounds the offset between n − r and n − s. The greatest lower bound is kept until an upper bound
/// contradicts it, which means that the clock was set or the server changed. The estimate is therefore never ahead of
/// the store, so a begin's not-after errs on the safe side, and one slow reply does not make later begins "late".
/// **Threads**: safe.
class StoreClock {
public:
    void heard(StoreMillis store_now, std::chrono::steady_clock::time_point sent,
               std::chrono::steady_clock::time_point received) noexcept {
        if (store_now <= 0) return;
        const std::int64_t least = store_now - millis_of(received);
        const std::int64_t most = store_now - millis_of(sent) + 1;  // both times are truncated to milliseconds
        const std::int64_t before = ahead_.load(std::memory_order_relaxed);
        if (before == unknown || before < least || before > most) ahead_.store(least, std::memory_order_relaxed);
    }
    bool known() const noexcept { return ahead_.load(std::memory_order_relaxed) != unknown; }
    /// The store's time at `when`; 0 before the first reply.
    StoreMillis at(std::chrono::steady_clock::time_point when) const noexcept {
        const std::int64_t ahead = ahead_.load(std::memory_order_relaxed);
        return ahead == unknown ? 0 : millis_of(when) + ahead;
    }

private:
    static constexpr std::int64_t unknown = std::numeric_limits<std::int64_t>::min();
    std::atomic<std::int64_t> ahead_{unknown};
};

}  // namespace nebis::runtime
