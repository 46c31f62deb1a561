// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/admission/observation.hpp"

#include <chrono>
#include <list>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

namespace nebis::runtime {

/// This instance's observations, in memory. The oldest are evicted first. **Threads**: safe.
class DryRunTable {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::size_t max_entries = 100'000;

    /// Returns what enforcement would have done. A request that would have run is kept until it is finished.
    telemetry::Would begin(std::string_view trace_id, const Observation& own, const ObservationJudge& judge,
                           Clock::time_point now);
    void finish(std::string_view trace_id, RecordStatus status, Clock::time_point expires);

private:
    struct Entry {
        std::string trace_id;
        Observation observation;
        Clock::time_point expires = Clock::time_point::max();
    };

    std::mutex mutex_;
    std::list<Entry> oldest_first_;
    std::unordered_map<std::string_view, std::list<Entry>::iterator> by_trace_id_;
};

}  // namespace nebis::runtime
