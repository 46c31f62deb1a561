// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"

/// The links between the record of a request and those of its steps.
namespace nebis::admin {

/// Fills in `view.progress->steps`, if the record has steps.
Result<void> add_steps(Admin::State& state, const Fleet& fleet, RecordView& view);

/// True for a step with a result whose request may still resume. Without this record, the step would run again.
Result<bool> is_needed_by_request(const Fleet& fleet, const RecordView& view);

inline constexpr const char* step_is_needed = "the record is a finished step of a request that is not finished";

}  // namespace nebis::admin
