// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "record_table.hpp"

#include <algorithm>
#include <string>
#include <vector>

/// What the tests of a store ask of its admin session.
namespace nebis::test {

using Strings = std::vector<std::string>;

inline std::unique_ptr<AdminSession> admin_of(Store& store) {
    return dynamic_cast<AdminStore&>(store).open_admin(soon()).value();
}

/// The trace ids of the whole list, read page by page.
inline Strings listed(AdminSession& admin, RecordQuery query = {}) {
    Strings all;
    for (;;) {
        const auto page = admin.list(query, soon()).value();
        for (const Record& record : page) all.push_back(record.trace_id);
        if (page.size() < query.limit) return all;
        query.after = RecordPosition{page.back().create_time, page.back().trace_id};
    }
}

inline Strings sorted(Strings all) {
    std::sort(all.begin(), all.end());
    return all;
}

inline AuditEntry audit_entry(std::size_t number) {
    const std::string digits = std::to_string(number);
    return {std::string(32 - digits.size(), '0') + digits,
            1,
            "ann",
            "cli",
            "purge",
            "order",
            "00000000000000ab",
            1,
            "why",
            "done",
            ""};
}

/// One call for each use of the admin tables, in the order: entries, search, notes (two), expiry, audit (two). Returns
/// the error code of each, or "ok".
inline Strings use_admin_tables(Store& store) {
    const auto code = [](const auto& result) { return result ? "ok" : std::string(result.error().code()); };
    const SearchEntry entry{"k", {7, 0, 0}, 0};
    const Note note{"t", "n", "{}", 0};
    return {code(admin_of(store)->add_entries({&entry, 1}, soon())),
            code(admin_of(store)->search(entry.tags, 1, soon())),
            code(admin_of(store)->put_notes({&note, 1}, soon())),
            code(admin_of(store)->notes("t", "a", "z", 1, soon())),
            code(admin_of(store)->expire(10, soon())),
            code(admin_of(store)->put_audit(audit_entry(1), soon())),
            code(admin_of(store)->audit({}, soon()))};
}

}  // namespace nebis::test
