// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/action_rules.hpp"

namespace nebis::admin {

/// See `RecordView::correctable`.
Result<bool> has_settled_response(Admin::State& state, const RecordView& view);

/// Replaces the result of a record that `has_server_error` or is correctable. `target` needs its lock service.
/// Returns false if the record no longer has the version and status that were `seen`.
Result<bool> settle_server_error(Admin::State& state, const runtime::RecordTarget& target, const Table& table,
                                 const Record& seen, const Resolution& resolution, std::string_view reason);

/// What the audit entry says about the error that it replaces.
inline std::string replaced_error_detail(const RecordView& view) {
    return " with the stored error " + std::to_string(view.response_status.value_or(0));
}

/// True if the entry is about the record's current attempt. Replacing an error with a response raises the version.
inline bool is_about_current_attempt(const AuditEntry& entry, const Record& record) {
    const bool gives_response = entry.action == "happened" || entry.action == "refused";
    return entry.version == record.version || (gives_response && entry.version + 1 == record.version);
}

}  // namespace nebis::admin
