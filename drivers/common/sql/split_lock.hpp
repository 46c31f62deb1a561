// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sql/lock_retry.hpp"

#include <algorithm>
#include <chrono>
#include <string>

/// Allows one split of a table at a time. The lock is released when its connection closes.
namespace nebis::driver {

/// Waits up to five seconds, so that the server can notice that a killed split has gone.
/// **Errors**: those of `try_lock`; `overloaded` "split-elsewhere".
template <class TryLock>
Result<void> take_split_lock(const std::string& table, Deadline deadline, TryLock try_lock) {
    constexpr std::chrono::milliseconds wait{5'000}, pause{50};
    const auto locked =
        poll_for_lock(std::min(deadline, std::chrono::steady_clock::now() + wait) + pause, pause, try_lock);
    if (!locked) return locked.error();
    if (*locked) return {};
    return Error(ErrorKind::overloaded, "another process is splitting the table '" + table + "'", {},
                 "wait until that `nebis split` has finished")
        .with_code("split-elsewhere");
}

/// The connection that held the lock has closed, so another split may have started.
inline Error split_lock_lost(const std::string& table) {
    return Error(ErrorKind::unavailable, "the connection that splits the table '" + table + "' was lost", {},
                 "run `nebis split` again to resume")
        .with_code("split-interrupted");
}

}  // namespace nebis::driver
