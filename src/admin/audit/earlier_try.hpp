// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"

namespace nebis::admin {

/// An operator who gets no reply sends the action again, and it is then stale because of the first try. This looks for
/// that try: the last entry of the record that may have changed it, if it has the same actor, verb and version.
/// If the audit log cannot be read, the answer is `uncertain`.
ActionResult::EarlierTry find_earlier_try(Admin::State& state, const Action& action, std::string_view record_id,
                                          std::string_view verb, std::string_view own_entry_id = {});

}  // namespace nebis::admin
