// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

namespace nebis::base {

/// True if the deadline passed over 100 ms ago. This process was then probably paused (stopped, migrated, or blocked in
/// a driver), so the time-out must not count as a failure of the server.
inline bool process_was_paused(std::chrono::steady_clock::time_point now,
                               std::chrono::steady_clock::time_point deadline) noexcept {
    return now > deadline + std::chrono::milliseconds(100);
}

}  // namespace nebis::base
