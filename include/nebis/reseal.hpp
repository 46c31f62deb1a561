// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/standard.hpp"
#include "nebis/store.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

/// Encrypts stored bodies with the current key, as the last step of a key rotation. This is what `nebis reseal` runs.
namespace nebis {

struct Drivers;      // extend.hpp
struct OpenOptions;  // engine.hpp

struct ResealOptions {
    std::size_t batch = 100;  ///< rows in one page and one commit
    /// Called after each page, on the calling thread.
    std::function<void(std::size_t looked_at)> progress = {};
};

/// The result for one table.
struct Resealed {
    std::string table;
    std::size_t looked_at = 0;
    std::size_t sealed = 0;      ///< rewritten with the current key
    std::size_t in_use = 0;      ///< skipped because they were just written; run it again
    std::size_t unopened = 0;    ///< skipped because their key is missing or their body is damaged
    std::size_t unreadable = 0;  ///< skipped because another column is damaged
};

/// Seals the bodies of all records, including unsealed ones, with `seal.current`. No other column changes. It covers
/// the tables that the configuration file names for one data source, or only `table` if that is not empty. It is safe
/// while instances run, and can be run again after a crash. Change `seal.current` on every instance first, or they will
/// keep writing rows with the old key.
/// **Time**: returns at the deadline; completed changes remain.
/// **Errors**: `misconfigured` (no keys, no such data source), `unsupported` (the store cannot list its rows), or the
/// store's error.
Result<std::vector<Resealed>> reseal(const std::string& file, const Drivers& drivers, const OpenOptions& options,
                                     const std::string& data_source, const std::string& table, const ResealOptions& how,
                                     Deadline deadline);

}  // namespace nebis
