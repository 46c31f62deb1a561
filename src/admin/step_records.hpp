// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"

/// The links between the record of a request and those of its steps.
namespace nebis::admin {

/// Fills in `view.progress->steps`, if the record has steps.
Result<void> add_steps(Admin::State& state, const Fleet& fleet, RecordView& view);

/// Returns the request of a step, unless it has ended or is running.
Result<std::optional<Located>> unfinished_request_of(const Fleet& fleet, const RecordView& step);
/// True if the audit log shows that an operator gave this attempt of the step its outcome.
Result<bool> was_settled_by_hand(Admin::State& state, const RecordView& step);
bool is_refused_undo(const RecordView& request, const RecordView& step);
/// See `StepParent::correctable`.
Result<bool> is_correctable(Admin::State& state, const Fleet& fleet, const RecordView& step);

/// True for a step whose request may still resume. Without this record, the outcome of the step would be unknown.
Result<bool> is_needed_by_request(const Fleet& fleet, const RecordView& view);

inline constexpr const char* step_is_needed = "the record is a step of a request that is not finished";

}  // namespace nebis::admin
