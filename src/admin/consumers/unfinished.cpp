// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/unfinished.hpp"

#include "runtime/engine/core.hpp"
#include "runtime/maintenance/record_actions.hpp"

namespace nebis::admin {

bool has_steps(const Operation& operation) noexcept { return !operation.state()->settings.steps.empty(); }

std::optional<StepMark> step_mark_of(const Record& record) {
    return record.status == RecordStatus::unknown ? StepMark::read(record.outcome_ref) : std::nullopt;
}

Result<bool> is_step_settled(const Engine& engine, const Operation& operation, const Record& record) {
    const auto mark = step_mark_of(record);
    if (!mark || mark->kind == StepMark::Kind::open) return false;
    const auto step = engine.core()->registry().find(operation.name() + "." + mark->step);
    if (!step) return false;
    const auto found = runtime::find_record(*step->shards.of(mark->trace_id).store, mark->trace_id);
    if (!found) return found.error().kind() == ErrorKind::corrupt ? Result(false) : found.error();
    return !*found || is_final((*found)->status);
}

}  // namespace nebis::admin
