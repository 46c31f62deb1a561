// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "telemetry/log.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace nebis::telemetry {

/// Limits one kind of log line to a burst of 100 and then 10 a second. **Threads**: safe.
class LogLimit {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr int burst = 100;
    static constexpr std::chrono::milliseconds interval{100};

    /// Returns true if the event may be written, and sets `event.suppressed` if lines were dropped before it.
    bool admit(Event& event, Clock::time_point now = Clock::now()) noexcept {
        Clock::time_point used = used_until_.load(std::memory_order_relaxed);
        do {
            if (used >= now + burst * interval) {
                suppressed_.fetch_add(1, std::memory_order_relaxed);
                return false;
            }
        } while (!used_until_.compare_exchange_weak(used, std::max(used, now) + interval, std::memory_order_relaxed));
        if (const std::uint64_t left_out = suppressed_.exchange(0, std::memory_order_relaxed))
            event.suppressed = left_out;
        return true;
    }

private:
    std::atomic<Clock::time_point> used_until_{};
    std::atomic<std::uint64_t> suppressed_{0};
};

}  // namespace nebis::telemetry
