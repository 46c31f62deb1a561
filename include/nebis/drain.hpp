// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/lease_census.hpp"
#include "nebis/standard.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

/// Resolves unfinished attempts before a rollback of the service. This is what `nebis drain` runs.
namespace nebis {

struct Drivers;      // extend.hpp
struct OpenOptions;  // engine.hpp

struct DrainOptions {
    /// How long to wait, for each table, for leases to expire and locked rows to be released.
    std::chrono::milliseconds wait{30'000};
    /// Called while waiting, about once a second, on the calling thread.
    std::function<void(const std::string& table, const Leases& left)> waiting = {};
};

/// The result for one table.
struct Drained {
    std::string table;
    std::size_t settled = 0;  ///< abandoned attempts that were moved to UNKNOWN
    Leases left;              ///< what remains; overdue rows are locked or still in their grace period
    bool done() const noexcept { return left.live == 0 && left.overdue == 0; }
};

/// Moves every abandoned attempt to UNKNOWN, for an operator or a resolver to settle. It covers the tables that the
/// configuration file names for one data source, or only `table` if that is not empty. A table with a live lease is
/// left unchanged. Stop the instances first: attempts that begin later are not seen.
/// **Time**: returns at the deadline; completed changes remain.
/// **Errors**: `misconfigured` (no such data source), `unsupported` (the store cannot count leases), or the store's
/// error.
Result<std::vector<Drained>> drain(const std::string& file, const Drivers& drivers, const OpenOptions& options,
                                   const std::string& data_source, const std::string& table, const DrainOptions& how,
                                   Deadline deadline);

}  // namespace nebis
