// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstddef>
#include <cstdint>

/// Counts the attempts in progress in a record table. There must be none before a rollback to a version of the service
/// that does not read the table. A store's session can optionally implement LeaseCensus.
namespace nebis {

struct Leases {
    std::size_t live = 0;             ///< PROCESSING rows whose lease has not expired
    std::size_t overdue = 0;          ///< PROCESSING rows that recovery would move to UNKNOWN
    std::int64_t longest_millis = 0;  ///< the time until the last live lease expires, unless it is renewed
};

/// Threads, deadlines and errors are those of the StoreSession that implements it.
class LeaseCensus {
public:
    virtual ~LeaseCensus() = default;
    virtual Result<Leases> leases(Deadline deadline) = 0;
};

}  // namespace nebis
