// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/reseal.hpp"
#include "nebis/store.hpp"
#include "payload/sealer.hpp"
#include "payload/spill_files.hpp"

namespace nebis::runtime {

/// Re-seals every body of a table, including those in `files`, with the current key. See nebis::reseal.
Result<Resealed> reseal(Store& store, const payload::Sealer& sealing, const ResealOptions& options, Deadline deadline,
                        const payload::SpillFiles& files = {{}, 0, nullptr});

}  // namespace nebis::runtime
