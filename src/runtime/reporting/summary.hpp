// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "nebis/analysis.hpp"
#include "telemetry/lease_rule.hpp"

#include <array>
#include <chrono>
#include <map>
#include <string>
#include <string_view>

/// What one instance has counted in one minute, hour or day. An instance rewrites its own note with the running totals,
/// so a repeated write counts nothing twice.
namespace nebis::runtime {

struct SummaryPeriod {
    std::string_view topic;
    std::chrono::milliseconds length, keep;
    std::size_t top;  ///< the callers and keys that are stored for each operation

    StoreMillis start(StoreMillis time) const { return time - time % length.count(); }
};

inline constexpr std::array<SummaryPeriod, 3> summary_periods{{
    {"minute", std::chrono::minutes(1), std::chrono::hours(4), 10},
    {"hour", std::chrono::hours(1), std::chrono::days(8), 20},
    {"day", std::chrono::days(1), std::chrono::days(92), 20},
}};

struct OperationSummary {
    RequestCounts counts;
    std::array<std::uint64_t, telemetry::Histogram::bounds.size() + 1> handler_buckets{};
    std::map<std::string, std::uint64_t> callers;
    std::map<std::string, std::uint64_t> keys;      ///< by record id, followed by the caller; never by the key itself
    std::map<std::string, std::uint64_t> observed;  ///< by what enforcement would have done

    void add(const OperationSummary& more);
    /// Keeps the callers and keys with the most duplicates.
    void trim(std::size_t top);
    telemetry::Cumulative handler_durations() const;
};

using Summary = std::map<std::string, OperationSummary>;  ///< by operation

/// Names start with the time, so that they sort by it.
std::string summary_name(StoreMillis start, std::string_view writer);
StoreMillis summary_start(const Note& note);
Note write_summary(const SummaryPeriod& period, StoreMillis start, std::string_view writer, const Summary& summary);
Summary read_summary(const Note& note);

}  // namespace nebis::runtime
