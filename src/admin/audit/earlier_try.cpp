// SPDX-License-Identifier: Apache-2.0
#include "admin/audit/earlier_try.hpp"

#include "admin/audit/details.hpp"

#include <algorithm>

namespace nebis::admin {

ActionResult::EarlierTry find_earlier_try(Admin::State& state, const Action& action, std::string_view record_id,
                                          std::string_view verb, std::string_view own_entry_id) {
    using EarlierTry = ActionResult::EarlierTry;
    const auto entries = state.notes().client().run([&](AdminSession& session, Deadline deadline) {
        return session.audit({.record_id = std::string(record_id), .limit = 1'000}, deadline);
    });
    if (!entries) return lacks_admin_tables(entries.error()) ? EarlierTry::none : EarlierTry::uncertain;
    const auto last = std::ranges::find_if(*entries, [&](const AuditEntry& entry) {
        return entry.id != own_entry_id && entry.result != "stale" && entry.result != "failed" &&
               entry.detail != resolver_answer_detail("undecided");
    });
    if (last == entries->end()) return EarlierTry::none;
    const bool has_verb =
        last->action == verb || (last->action == "correct" && last->detail.ends_with(" " + std::string(verb)));
    const std::string actor = runtime::new_audit_entry(verb, action.actor, {}, {}).actor;
    if (!has_verb || last->actor != actor || last->version != action.seen_version) return EarlierTry::none;
    return last->result == "done" ? EarlierTry::applied : EarlierTry::uncertain;
}

}  // namespace nebis::admin
