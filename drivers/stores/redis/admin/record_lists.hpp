// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "nebis/admin_store.hpp"
#include "round_trip.hpp"

namespace nebis::redis::records {

/// `AdminSession::list`. No index is ordered by creation time, so it reads the head of every row in the indexes of the
/// wanted statuses: `leases`, `unknowns`, and `expiries` for all final ones.
Result<std::vector<Record>> list_rows(Asking& asking, const Names& names, const RecordQuery& query, Deadline deadline);

}  // namespace nebis::redis::records
