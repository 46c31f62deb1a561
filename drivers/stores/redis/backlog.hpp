// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "nebis/backlog.hpp"
#include "round_trip.hpp"

namespace nebis::redis::records {

/// Counts PROCESSING and UNKNOWN records. One pipeline lists them from each bucket's indexes, and a second one groups
/// them by operation.
Result<Backlog> count_open(Asking& asking, const Names& names, Deadline deadline);

}  // namespace nebis::redis::records
