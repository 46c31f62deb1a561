// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/gate.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>

/// A gate and a lock inside one process, with no server. Processes that share a store are coordinated by the store.
namespace nebis::local {

struct Options {
    std::size_t results = 0;  ///< the number of finished results to cache; 0: none
    std::chrono::milliseconds result_life{
        2000};  ///< the longest caching time, and so the longest delay of a purge by another process
    std::function<std::chrono::steady_clock::time_point()> clock = {};  ///< for tests; empty: the monotonic clock
};

/// **Threads**: safe, sessions too. Never waits, never fails.
std::shared_ptr<Gate> gate(Options options = {});
std::shared_ptr<Lock> lock(Options options = {});

/// Registers the gate driver "local" and its settings.
void add_to(Drivers& drivers);

}  // namespace nebis::local
