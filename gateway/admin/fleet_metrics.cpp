// SPDX-License-Identifier: Apache-2.0
#include "admin/fleet_metrics.hpp"

#include "identify/stored_name.hpp"
#include "telemetry/metrics.hpp"

#include <algorithm>
#include <map>
#include <sstream>

namespace nebis::gateway::admin {

std::string fleet_metrics(const Admin& admin) {
    const FleetStatus status = admin.status();
    const auto is_down = [](const FleetStatus::Backend& one) { return !one.is_lock && !one.error.empty(); };
    if (std::ranges::any_of(status.backends, is_down)) return {};
    struct Counts {
        std::size_t unknown = 0, abandoned = 0, unfinished = 0, standing = 0;
    };
    std::map<std::string_view, Counts> by_operation;  // with the label that instances use
    for (const Backlog::Open& open : status.open) by_operation.try_emplace(identify::without_service(open.operation));
    for (const Backlog::Open& open : status.held)
        by_operation[identify::without_service(open.operation)].unknown += open.records;
    for (const Backlog::Open& open : status.abandoned)
        by_operation[identify::without_service(open.operation)].abandoned += open.records;
    for (const Backlog::Open& open : status.unfinished)
        by_operation[identify::without_service(open.operation)].unfinished += open.records;
    for (const Backlog::Open& open : status.standing)
        by_operation[identify::without_service(open.operation)].standing += open.records;
    telemetry::Metrics metrics;
    for (const auto& [name, counts] : by_operation) {
        telemetry::OperationMetrics& operation = metrics.operation(std::string(name));
        operation.unknown_records.set(static_cast<std::int64_t>(counts.unknown));
        operation.abandoned_records.set(static_cast<std::int64_t>(counts.abandoned));
        operation.unfinished_records.set(static_cast<std::int64_t>(counts.unfinished));
        operation.standing_records.set(static_cast<std::int64_t>(counts.standing));
    }
    std::string text;
    std::istringstream all(metrics.text());
    for (std::string line; std::getline(all, line);) {
        const std::string_view named = std::string_view(line).substr(line.starts_with('#') ? std::size("# HELP") : 0);
        if (named.starts_with("nebis_unknown_records") || named.starts_with("nebis_abandoned_records") ||
            named.starts_with("nebis_unfinished_records") || named.starts_with("nebis_standing_records"))
            text.append(line).append("\n");
    }
    return text;
}

}  // namespace nebis::gateway::admin
