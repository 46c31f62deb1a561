// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "nebis/backlog.hpp"
#include "round_trip.hpp"

namespace nebis::redis::records {

/// What hasn't ended, by the indexes. Two pipelines: who is open in each bucket, then whose rows these are.
Result<Backlog> count_open(Asking& asking, const Names& names, Deadline deadline);

}  // namespace nebis::redis::records
