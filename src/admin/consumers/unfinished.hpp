// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "payload/step_marks.hpp"

#include <optional>

/// What consumers need to know about a request with steps.
namespace nebis::admin {

using payload::StepMark;

bool has_steps(const Operation& operation) noexcept;

/// Empty unless the record is a request with steps whose last attempt has left it unfinished.
std::optional<StepMark> step_mark_of(const Record& record);

/// True if the request's last attempt has stopped at an unknown step, which has been settled or purged since.
Result<bool> is_step_settled(const Engine& engine, const Operation& operation, const Record& record);

/// True if the key was freed because its dead attempt had marked no write.
bool was_released_after_crash(const Record& record);

}  // namespace nebis::admin
