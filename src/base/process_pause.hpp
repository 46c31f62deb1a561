// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

namespace nebis::base {

/// Whoever learns so much too late that there is no answer has slept himself: his process was stopped, its machine was
/// moved, or a driver kept him. That tells nothing about the server.
inline bool process_was_paused(std::chrono::steady_clock::time_point now,
                               std::chrono::steady_clock::time_point deadline) noexcept {
    return now > deadline + std::chrono::milliseconds(100);
}

}  // namespace nebis::base
