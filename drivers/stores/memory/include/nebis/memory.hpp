// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/store.hpp"

#include <functional>
#include <memory>

/// A store in the memory of one process, for tests and experiments. It meets the contract of store.hpp, except that its
/// records are lost when the process ends.
namespace nebis::memory {

struct Options {
    std::function<StoreMillis()> clock = {};  ///< for tests; empty: the system clock
};

/// Returns a new, empty store. **Threads**: safe.
std::shared_ptr<Store> store(Options options = {});

/// Registers the store driver "memory". Operations with the same data source and table name share a store.
void add_to(Drivers& drivers);

}  // namespace nebis::memory
