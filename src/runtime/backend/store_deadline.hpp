// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/server_wait.hpp"
#include "nebis/store.hpp"

#include <algorithm>
#include <atomic>

namespace nebis::runtime {

/// When a store was last known to be alive. **Threads**: safe.
struct SignsOfLife {
    std::atomic<Deadline> answered{};  ///< it answered a statement
    std::atomic<Deadline> busy{};      ///< it said that it is working on an unanswered one

    bool is_slow(Deadline now, Deadline::duration within = base::trust_in_busy_server) const noexcept {
        const Deadline last = busy.load(std::memory_order_relaxed);
        return last != Deadline{} && now < last + within;
    }
};

/// A deadline that moves while the store is alive. Each sign of life after `since` moves it, up to `limit`. Without
/// one it stays at `first`, so a dead store is given up as early as with a fixed deadline.
struct StoreDeadline {
    StoreDeadline(Deadline fixed) noexcept : first(fixed), limit(fixed) {}  // NOLINT: implicit on purpose
    StoreDeadline(Deadline earliest, Deadline waits_since, Deadline latest, Deadline::duration after_answer) noexcept
        : first(earliest), limit(std::max(earliest, latest)), since(waits_since), step(after_answer) {}

    Deadline current(const SignsOfLife& signs) const noexcept {
        if (limit == first) return first;
        const Deadline answered = signs.answered.load(std::memory_order_relaxed);
        const Deadline busy = signs.busy.load(std::memory_order_relaxed);
        Deadline moved = answered >= since ? answered + step : first;
        if (busy >= since) moved = std::max(moved, busy + base::trust_in_busy_server);
        return std::clamp(moved, first, limit);
    }

    Deadline first, limit;
    Deadline since{};
    Deadline::duration step{};  ///< how long the wait continues after an answer
};

}  // namespace nebis::runtime
