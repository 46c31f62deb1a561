// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "nebis/store.hpp"
#include "round_trip.hpp"

#include <span>

namespace nebis::redis::records {

/// Pipelines the finishes and begins, with one script for each kind and bucket. May throw; see `guarded`.
void write_batch(Asking& asking, const Names& names, std::span<const FinishRequest> finishes,
                 std::span<Result<FinishOutcome>> finished, std::span<const BeginRequest> begins,
                 std::span<Result<BeginOutcome>> begun, Deadline deadline);

}  // namespace nebis::redis::records
