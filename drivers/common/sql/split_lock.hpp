// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

/// One split of a table at a time, by a lock that ends with the connection that holds it.
namespace nebis::driver {

/// `lock` tries once and says whether it has it. A split that was killed is gone as soon as its server has noticed.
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
            return Error(ErrorKind::overloaded, "somebody else splits the table '" + table + "'", {},
                         "wait until that `nebis split` has ended")
                .with_code("split-elsewhere");
        std::this_thread::sleep_for(milliseconds(50));
    }
}

/// The connection with the lock is gone: another split may have come.
inline Error split_turn_lost(const std::string& table) {
    return Error(ErrorKind::unavailable, "the connection that splits the table '" + table + "' was lost", {},
                 "run `nebis split` again: it goes on")
        .with_code("split-interrupted");
}

}  // namespace nebis::driver
