// SPDX-License-Identifier: Apache-2.0
#include "admin/steps/standing_effects.hpp"

#include "admin/action_rules.hpp"
#include "admin/step_records.hpp"
#include "base/owner_id.hpp"
#include "runtime/maintenance/standing_entries.hpp"

namespace nebis::admin {
namespace {

/// What a step's record would repeat of its request.
std::string details_of_request(const RecordView& view) {
    std::string line = payload::start_details();
    for (const Header& field : view.fields) payload::append_field(line, field.name, field.value);
    for (const auto& [name, value] : {std::pair{"method", &view.method},
                                      {"path", &view.path},
                                      {"tenant", &view.tenant},
                                      {"caller", &view.caller},
                                      {"key", &view.key}})
        payload::append_detail(line, name, *value);
    if (!view.readable) payload::append_detail(line, "secret", "caller");
    return line;
}

}  // namespace

Result<bool> end_with_effects_listed(Admin::State& state, const Fleet& fleet, RecordView view,
                                     const std::function<Result<bool>()>& end) {
    if (!has_open_steps(view)) return end();
    if (auto added = add_steps(state, fleet, view); !added) return std::move(added).error();
    const RequestProgress& progress = *view.progress;
    const Owner owner = base::new_owner_id();
    const OperationInfo operation = operation_of(state, fleet, view.record.operation).info;
    runtime::FailedRequest failed{.trace_id = view.record.trace_id,
                                  .operation = view.record.operation,
                                  .run = progress.run,
                                  .keys_from_run = progress.purge_changes_keys,
                                  .details = details_of_request(view),
                                  .ended_by = base::to_hex(owner.bytes),
                                  .owner = owner,
                                  .lease = operation.lease.lease,
                                  .retention = operation.retention};
    for (const StepView& step : progress.steps)
        if (step.may_have_effect) failed.effects.push_back({step.name, step.item});
    if (failed.effects.empty()) return end();

    const auto write = [&](RecordStatus status) {
        return runtime::write_standing_entry(*state.core.context(), *fleet.table_of(view)->shard.store, failed, status,
                                             runtime::admin_deadline());
    };
    if (auto listed = write(RecordStatus::unknown); !listed) return std::move(listed).error();
    Result<bool> ended = end();
    const bool may_have_ended =
        ended ? *ended : ended.error().kind() == ErrorKind::maybe_applied || ended.error().code() == "lock-left";
    if (!may_have_ended) (void)write(RecordStatus::success);
    return ended;
}

}  // namespace nebis::admin
