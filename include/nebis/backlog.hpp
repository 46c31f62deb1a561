// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Counts of unfinished records, for metrics. A store's session can optionally implement BacklogCensus if it can count
/// them without a table scan.
namespace nebis {

struct Backlog {
    /// The PROCESSING and UNKNOWN records of each operation that has any.
    struct Open {
        std::string operation;
        RecordStatus status = RecordStatus::processing;
        std::size_t records = 0;
        std::int64_t oldest_millis = 0;  ///< the age of the oldest of these attempts
    };
    std::vector<Open> open;
    std::int64_t cleanup_lag_millis = 0;  ///< how long the oldest expired record has been due for clean-up
};

/// Threads, deadlines and errors are those of the StoreSession that implements it.
class BacklogCensus {
public:
    /// Counting stops at this many rows for each status, so that metrics stay fast during an incident.
    static constexpr std::size_t most_rows = 10'000;

    virtual ~BacklogCensus() = default;
    virtual Result<Backlog> backlog(Deadline deadline) = 0;
};

}  // namespace nebis
