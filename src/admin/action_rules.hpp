// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <span>

/// What the actions on one record and on many have in common.
namespace nebis::admin {

Result<void> check_reason(std::string_view reason);

/// The operation as the fleet knows it; else one with the default settings.
runtime::OperationNote operation_of(Admin::State& state, const Fleet& fleet, std::string_view name);
/// Without a lock service, which only a purge needs.
runtime::RecordTarget target_of(Admin::State& state, const runtime::OperationNote& operation, const Table& table,
                                const Record& record);
Result<void> add_lock_service(Admin::State& state, const Fleet& fleet, const runtime::OperationNote& operation,
                              const Table& table, runtime::RecordTarget& target);

/// Checks that the operation can store this response.
Result<void> check_response(Admin::State& state, const runtime::OperationNote& operation, const Table& table,
                            const Response& response);

/// Returns the outcome as the operation's program can replay it. Only that program's own engine knows its types.
Result<Resolution> fit_to_program(Admin::State& state, const runtime::OperationNote& operation, const RecordView& view,
                                  Resolution resolution);

/// Makes such a record UNKNOWN, if it is not yet. Returns false if it has changed, or its lease was renewed.
Result<bool> ensure_unknown(const runtime::RecordTarget& target, Record& record);
/// The cause for a record that `ensure_unknown` has changed.
Note lost_owner_note(const Record& record);

/// Adds settled records to the search index for their new retention, if that is possible.
void index_settled(Admin::State& state, const runtime::OperationNote& operation,
                   std::span<const RecordView* const> views);

/// The result in the audit log of an action that ended with this error.
std::string audit_result(const Error& error);

}  // namespace nebis::admin
