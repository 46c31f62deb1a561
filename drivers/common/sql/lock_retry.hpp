// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <chrono>
#include <thread>

/// Waits for database locks on the client side. A statement that waits for a table lock inside the server blocks every
/// statement that queues behind it, so schema changes use a short lock timeout and retry.
namespace nebis::driver {

/// Repeats `run` while it fails with an error that `is_lock_fault` accepts, until shortly before the deadline.
template <class Run>
Result<void> retry_while_locked(Deadline deadline, bool (*is_lock_fault)(const Error&), Run run) {
    constexpr std::chrono::milliseconds pause{100};
    for (;; std::this_thread::sleep_for(pause)) {
        const auto result = run();
        if (result) return {};
        if (!is_lock_fault(result.error()) || std::chrono::steady_clock::now() + pause >= deadline)
            return result.error();
    }
}

/// Calls `try_lock` until it returns true or fails. Returns false if the next try would start after `until`.
template <class TryLock>
Result<bool> poll_for_lock(Deadline until, std::chrono::milliseconds pause, TryLock try_lock) {
    for (;; std::this_thread::sleep_for(pause)) {
        Result<bool> locked = try_lock();
        if (!locked || *locked || std::chrono::steady_clock::now() + pause >= until) return locked;
    }
}

}  // namespace nebis::driver
