// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

/// Allows one split of a table at a time. The server releases the lock when its connection ends.
namespace nebis::driver {

/// `lock` tries once and returns whether it got the lock. The retries give the server time to notice a killed split.
/// **Errors**: those of `lock`; `overloaded` "split-elsewhere".
template <class Lock>
Result<void> take_split_turn(const std::string& table, Deadline deadline, Lock lock) {
    using std::chrono::milliseconds;
    const auto until = std::min(deadline, std::chrono::steady_clock::now() + milliseconds(5'000));
    for (;;) {
        const Result<bool> had = lock();
        if (!had) return had.error();
        if (*had) return {};
        if (std::chrono::steady_clock::now() >= until)
            return Error(ErrorKind::overloaded, "another process is splitting the table '" + table + "'", {},
                         "wait until that `nebis split` has finished")
                .with_code("split-elsewhere");
        std::this_thread::sleep_for(milliseconds(50));
    }
}

/// The connection that held the lock was lost, so another split may have started.
inline Error split_turn_lost(const std::string& table) {
    return Error(ErrorKind::unavailable, "the connection was lost during the split of the table '" + table + "'", {},
                 "run `nebis split` again; it continues where it stopped")
        .with_code("split-interrupted");
}

}  // namespace nebis::driver
