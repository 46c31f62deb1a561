// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "telemetry/metrics.hpp"

#include <functional>
#include <vector>

namespace nebis::runtime {

/// What observe mode keeps of a request that would have run, in place of its record.
struct Observation {
    RequestHash hash;
    RecordStatus status = RecordStatus::processing;
    std::int64_t started_micros = 0;   ///< since the Unix epoch
    std::vector<Header> binding = {};  ///< the headers that would be stored with the response
};

/// Returns what enforcement would do with a request that meets this earlier one.
using ObservationJudge = std::function<telemetry::Would(const Observation& earlier)>;

}  // namespace nebis::runtime
