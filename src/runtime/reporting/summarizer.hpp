// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/reporting/summary.hpp"
#include "telemetry/metrics.hpp"

#include <array>
#include <map>
#include <string>
#include <vector>

namespace nebis::runtime {

/// Turns the counters of an instance into summaries. **Threads**: one at a time.
class Summarizer {
public:
    Summarizer();

    /// Adds what the operation has counted since the last call to the periods that contain `now`.
    void collect(const std::string& operation, telemetry::OperationMetrics& metrics, StoreMillis now);
    /// The summaries that have changed since `mark_written`.
    std::vector<Note> unwritten() const;
    void mark_written();

private:
    struct Current {
        StoreMillis start = 0;
        Summary summary;
        bool changed = false;
    };

    const std::string writer_;  ///< random, so that a restart does not overwrite earlier figures
    Summary seen_;              ///< the counters at the last `collect`
    std::array<Current, summary_periods.size()> current_;
    std::vector<Note> ended_;  ///< of periods that ended before they were written
};

}  // namespace nebis::runtime
