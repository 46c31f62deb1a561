// SPDX-License-Identifier: Apache-2.0
#include "runtime/admission/dry_run_table.hpp"

#include <iterator>

namespace nebis::runtime {

telemetry::Would DryRunTable::begin(std::string_view trace_id, const Observation& own, const ObservationJudge& judge,
                                    Clock::time_point now) {
    using telemetry::Would;
    const std::lock_guard lock(mutex_);
    if (const auto place = by_trace_id_.find(trace_id); place != by_trace_id_.end()) {
        Entry& entry = *place->second;
        if (entry.expires > now)
            if (const Would would = judge(entry.observation); would != Would::run) return would;
        entry.observation = own;
        entry.expires = Clock::time_point::max();
        return Would::run;
    }
    if (oldest_first_.size() >= max_entries) {
        by_trace_id_.erase(oldest_first_.front().trace_id);
        oldest_first_.pop_front();
    }
    oldest_first_.push_back({std::string(trace_id), own});
    const auto last = std::prev(oldest_first_.end());
    by_trace_id_.emplace(last->trace_id, last);
    return Would::run;
}

void DryRunTable::finish(std::string_view trace_id, RecordStatus status, Clock::time_point expires) {
    const std::lock_guard lock(mutex_);
    const auto place = by_trace_id_.find(trace_id);
    if (place == by_trace_id_.end()) return;
    place->second->observation.status = status;
    place->second->expires = expires;
}

}  // namespace nebis::runtime
