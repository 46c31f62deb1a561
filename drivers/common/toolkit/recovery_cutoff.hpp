// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <chrono>

namespace nebis::driver {

/// Returns the latest lease expiry, by the store's clock, that a recovery pass starting now may act on. An outage can
/// delay both the pass and the renewals, so a lease that expires during the delay does not count as abandoned.
inline Result<StoreMillis> recovery_horizon(StoreSession& session, Deadline deadline) {
    constexpr std::chrono::milliseconds ordinary_reply{200};  // keeps normal latency from hiding an expired lease
    const auto asked = std::chrono::steady_clock::now();
    auto now = session.now(deadline);
    if (!now) return now;
    const auto held_up = std::chrono::steady_clock::now() - asked - ordinary_reply;
    return *now - std::chrono::duration_cast<std::chrono::milliseconds>(held_up).count();
}

}  // namespace nebis::driver
