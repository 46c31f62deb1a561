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

/// How far the store's clock is ahead of our monotonic one. A reply that says n, asked for at s and received at r,
/// proves that it is ahead by n − r at least and by n − s at most. We keep the greatest "at least", which the quickest
/// replies give, until an "at most" contradicts it: then that clock was set, or it is another server's. So what we
/// compute isn't later than the truth, and a begin's not-after errs on the safe side; yet one slow reply doesn't make
/// the begins after it come "late". **Threads**: safe.
class StoreClock {
public:
    void heard(StoreMillis store_now, std::chrono::steady_clock::time_point asked,
               std::chrono::steady_clock::time_point received) noexcept {
        if (store_now <= 0) return;
        const std::int64_t least = store_now - millis_of(received);
        const std::int64_t most = store_now - millis_of(asked) + 1;  // whole milliseconds, both cut off
        const std::int64_t before = ahead_.load(std::memory_order_relaxed);
        if (before == unknown || before < least || before > most) ahead_.store(least, std::memory_order_relaxed);
    }
    bool known() const noexcept { return ahead_.load(std::memory_order_relaxed) != unknown; }
    /// 0 while nothing was heard yet.
    StoreMillis at(std::chrono::steady_clock::time_point when) const noexcept {
        const std::int64_t ahead = ahead_.load(std::memory_order_relaxed);
        return ahead == unknown ? 0 : millis_of(when) + ahead;
    }

private:
    static constexpr std::int64_t unknown = std::numeric_limits<std::int64_t>::min();
    std::atomic<std::int64_t> ahead_{unknown};
};

}  // namespace nebis::runtime
