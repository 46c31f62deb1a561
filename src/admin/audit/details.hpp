// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "runtime/reporting/note_store.hpp"

#include <string>
#include <string_view>
#include <utility>

/// For a correction and a resolver's answer, only the end of an audit entry's `detail` names the outcome. That makes
/// these texts a stored format.
namespace nebis::admin {

/// Is appended to the detail of a correction.
inline std::string corrected_outcome_detail(Resolution::Kind kind) {
    return "; settled as " + std::string(runtime::audit_action(kind));
}

/// Ends the detail of an entry that replaces an operator's response. Its stored action is the outcome.
inline constexpr std::string_view replaced_response_detail = " with an operator's response";

/// Gives such an entry the form of a step's correction.
inline void name_correction(AuditEntry& entry) {
    if (entry.detail.ends_with(replaced_response_detail))
        entry.detail += "; settled as " + std::exchange(entry.action, "correct");
}

/// Empty unless the settlement rests on the operator's word about the rows.
inline std::string repaired_rows_detail(const RecordView& view, const Resolution& resolution) {
    return view.rows_missing && resolution.kind == Resolution::Kind::happened ? " (rows confirmed as repaired)" : "";
}

inline std::string resolver_answer_detail(std::string_view answer) {
    return "the resolver's answer: " + std::string(answer);
}

/// True if the entry's action was to let the request run again.
inline bool frees_key(const AuditEntry& entry) {
    const std::string_view freed = runtime::audit_action(Resolution::Kind::did_not_happen);
    return entry.action == "purge" || entry.action == freed || entry.detail.ends_with(freed);
}

}  // namespace nebis::admin
