// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/audit_actions.hpp"

#include "base/input/substring.hpp"
#include "telemetry/audit_id.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

namespace nebis::dashboard {
namespace {

bool in_same_action(const AuditEntry& a, const AuditEntry& b) {
    return telemetry::audit_id::in_same_action(a.id, b.id) && a.actor == b.actor;
}

bool passes(const AuditEntry& entry, const AuditFilter& filter) {
    const auto has_text = [&](const std::string* text) { return base::contains_ignoring_case(*text, filter.text); };
    const std::array texts{&entry.actor, &entry.source, &entry.reason, &entry.operation, &entry.record_id};
    return (filter.action.empty() || entry.action == filter.action) &&
           (filter.text.empty() || std::ranges::any_of(texts, has_text));
}

}  // namespace

Result<AuditActions> audit_actions(const Admin& admin, const AuditFilter& filter) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(3);
    AuditActions page;
    std::optional<AuditAction> current;
    bool wanted = false;
    const auto close = [&] {
        if (std::exchange(wanted, false)) page.actions.push_back(*std::move(current));
        current.reset();
    };
    for (AuditQuery query{.before = filter.cursor, .limit = 1'000};;) {
        const auto entries = admin.audit(query);
        if (!entries) return entries.error();
        for (const AuditEntry& entry : *entries) {
            if (current && !in_same_action(current->newest, entry)) close();
            if (page.actions.size() == filter.limit) {
                page.next = query.before;
                return page;
            }
            if (!current) current = {entry, {}};
            query.before = current->oldest_id = entry.id;
            ++current->entries;
            ++current->actions[entry.action];
            ++current->results[entry.result];
            wanted = wanted || passes(entry, filter);
        }
        const bool more = entries->size() == query.limit;
        if (more && std::chrono::steady_clock::now() < until) continue;
        if (more) page.next = query.before;
        close();
        return page;
    }
}

}  // namespace nebis::dashboard
