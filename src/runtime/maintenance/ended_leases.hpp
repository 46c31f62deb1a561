// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "nebis/backlog.hpp"

#include <vector>

/// PROCESSING records whose owner has stopped renewing its lease. Recovery makes them UNKNOWN only minutes later, but
/// an operator can settle them at once. That does not hold for `atomic` operations, which the callers leave out: such
/// an attempt holds its row instead of renewing its lease, and is rolled back if it dies.
namespace nebis::runtime {

/// A row without a lease was written by version 1, and says nothing about its owner.
inline bool lease_has_ended(const Record& record) {
    return record.status == RecordStatus::processing && record.lease_expire_time > 0 &&
           record.lease_expire_time < record.now;
}

/// Counts them by operation, among the oldest `BacklogCensus::most_rows` PROCESSING records.
Result<std::vector<Backlog::Open>> count_ended_leases(AdminSession& session, Deadline deadline);

}  // namespace nebis::runtime
