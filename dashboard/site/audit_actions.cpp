// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/audit_actions.hpp"

#include "base/ascii.hpp"
#include "base/input/substring.hpp"
#include "nebis/record_lookup.hpp"
#include "telemetry/audit_id.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

namespace nebis::dashboard {
namespace {

bool in_same_action(const AuditEntry& a, const AuditEntry& b) {
    return telemetry::audit_id::in_same_action(a.id, b.id) && a.actor == b.actor;
}

/// The index also has purged records, and a search those that the index lacks.
Result<std::set<std::string>> records_named(const Admin& admin, const std::string& text) {
    if (base::trim(text).empty()) return std::set<std::string>();
    const auto indexed = indexed_record_ids(admin, text);
    if (!indexed) return indexed.error();
    const auto found = admin.search(text);
    if (!found) return found.error();
    std::set<std::string> ids(indexed->begin(), indexed->end());
    for (const RecordView& view : found->records)
        if (is_name_of(view, text) || is_field_of(view, text)) ids.insert(view.id);
    const auto steps = settled_step_ids(admin, {ids.begin(), ids.end()});
    if (!steps) return steps.error();
    ids.insert_range(*steps);
    return ids;
}

bool passes(const AuditEntry& entry, const AuditFilter& filter, bool is_named) {
    const auto has_text = [&](const std::string* text) { return base::contains_ignoring_case(*text, filter.text); };
    const std::array texts{&entry.actor, &entry.source, &entry.reason, &entry.operation, &entry.record_id};
    return (filter.action.empty() || entry.action == filter.action) &&
           (filter.text.empty() || is_named || std::ranges::any_of(texts, has_text));
}

}  // namespace

Result<AuditActions> audit_actions(const Admin& admin, const AuditFilter& filter) {
    const auto named = records_named(admin, filter.text);
    if (!named) return named.error();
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
            const bool is_named = named->contains(entry.record_id);
            if (current &&
                (is_named || named->contains(current->newest.record_id) || !in_same_action(current->newest, entry)))
                close();
            if (page.actions.size() == filter.limit) {
                page.next = query.before;
                return page;
            }
            if (!current) current = {entry, {}};
            query.before = current->oldest_id = entry.id;
            ++current->entries;
            ++current->actions[entry.action];
            ++current->results[entry.result];
            wanted = wanted || passes(entry, filter, is_named);
        }
        const bool more = entries->size() == query.limit;
        if (more && std::chrono::steady_clock::now() < until) continue;
        if (more) page.next = query.before;
        close();
        return page;
    }
}

}  // namespace nebis::dashboard
