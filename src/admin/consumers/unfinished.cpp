// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/unfinished.hpp"

#include "identify/trace_id.hpp"
#include "payload/record_details.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/maintenance/step_lookup.hpp"

namespace nebis::admin {
namespace {

/// The mark of a stopped request names no step, so its journal says which were unknown.
Result<bool> has_newly_settled_step(const Engine& engine, const Operation& operation, const Record& request) {
    const std::string run = payload::read_details(request).steps.run;
    for (const payload::JournalEntry& entry : payload::read_journal(request).entries) {
        if (entry.state != payload::JournalEntry::State::started) continue;
        const auto step = engine.core()->registry().find(operation.name() + "." + entry.name);
        if (!step) continue;
        const auto found = runtime::find_step_record(*step, identify::make_step_trace_id(run, entry.name, entry.item),
                                                     runtime::admin_deadline());
        if (!found && found.error().kind() != ErrorKind::corrupt) return found.error();
        if (!found || !*found) continue;
        if (is_final((*found)->status) && (*found)->update_time > request.update_time) return true;
    }
    return false;
}

}  // namespace

bool has_steps(const Operation& operation) noexcept { return !operation.state()->settings.steps.empty(); }

std::optional<StepMark> step_mark_of(const Record& record) {
    return record.status == RecordStatus::unknown ? StepMark::read(record.outcome_ref) : std::nullopt;
}

Result<bool> is_step_settled(const Engine& engine, const Operation& operation, const Record& record) {
    const auto mark = step_mark_of(record);
    if (!mark || mark->kind == StepMark::Kind::open) return false;
    if (mark->kind == StepMark::Kind::stopped) return has_newly_settled_step(engine, operation, record);
    const auto step = engine.core()->registry().find(operation.name() + "." + mark->step);
    if (!step) return false;
    const auto found = runtime::find_record(*step->shards.of(mark->trace_id).store, mark->trace_id);
    if (!found) return found.error().kind() == ErrorKind::corrupt ? Result(false) : found.error();
    return !*found || is_final((*found)->status);
}

bool was_released_after_crash(const Record& record) { return record.outcome_ref == payload::unwritten_reference; }

}  // namespace nebis::admin
