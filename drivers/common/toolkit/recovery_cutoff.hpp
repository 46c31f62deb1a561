// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <chrono>

namespace nebis::driver {

/// The last end of a lease that a pass of recovery which begins now may take, by the store's clock. An outage may hold
/// the pass up on its way, and the renewals with it: what ends meanwhile is not abandoned.
inline Result<StoreMillis> recovery_horizon(StoreSession& session, Deadline deadline) {
    constexpr std::chrono::milliseconds ordinary_reply{200};  // its way back spares no lease that was over before
    const auto asked = std::chrono::steady_clock::now();
    auto now = session.now(deadline);
    if (!now) return now;
    const auto held_up = std::chrono::steady_clock::now() - asked - ordinary_reply;
    return *now - std::chrono::duration_cast<std::chrono::milliseconds>(held_up).count();
}

}  // namespace nebis::driver
