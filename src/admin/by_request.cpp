// SPDX-License-Identifier: Apache-2.0
// The members of Engine that find a record by its request.
#include "admin/steps/standing_effects.hpp"
#include "identify/senders/field_marks.hpp"
#include "nebis/engine.hpp"
#include "payload/record_details.hpp"
#include "runtime/attempt/provider_key.hpp"
#include "runtime/context/own_rows.hpp"
#include "runtime/context/previous_key.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <utility>

namespace nebis {
namespace {

using runtime::RecordTarget;

Result<RecordTarget> target_of(const runtime::Core& core, const Operation& operation, const Request& request) {
    if (core.inherited()) return base::forked_error();
    const runtime::OperationState& state = *operation.state();
    identify::Identification who(state.identifier, request);
    auto identity = who.key();
    if (!identity) return std::move(identity).error();
    if (!identity->keyed)
        return Error(ErrorKind::rejected_input, "the request has no key, so there is no record")
            .with_code("key-missing");
    // A record under a previous key is the one that answers this request.
    for (const runtime::PreviousKey& previous : runtime::previous_keys_of(state, request, who, *identity)) {
        auto target = RecordTarget::of(*core.context(), state, previous.identity.trace_id);
        auto record = runtime::find_record(*target.store, target.trace_id);
        if (!record) return std::move(record).error();
        if (!*record || (is_final((*record)->status) && (*record)->expire_time <= (*record)->now)) continue;
        if (previous.hash_for(state, request, **record)) return target;
    }
    return RecordTarget::of(*core.context(), state, std::move(identity->trace_id));
}

/// These calls also work on stores without an audit table, so the entry is written afterwards, and may be missing.
void audit_if_possible(runtime::Core& core, const RecordTarget& target, std::string_view action, std::uint64_t version,
                       std::string_view reason) {
    AuditEntry entry = runtime::new_audit_entry(action, core.context()->instance, "engine", reason);
    entry.operation = target.operation;
    entry.record_id = telemetry::key_hash(target.trace_id);
    entry.version = version;
    entry.result = "done";
    (void)core.notes().put_audit(entry);
}

/// Runs `end`, which makes a request fail or deletes it.
Result<bool> end_request(const Engine& engine, const Operation& operation, const RecordTarget& target,
                         const std::function<Result<bool>()>& end) {
    if (operation.state()->settings.steps.empty()) return end();
    Admin::State state(engine);
    const auto fleet = state.fleet();
    if (!fleet) return fleet.error();
    const auto found = admin::find_live(*fleet, target.trace_id);
    if (!found) return found.error();
    return *found ? admin::end_with_effects_listed(state, *fleet, (*found)->view, end) : end();
}

Result<bool> purge_by_request(const Engine& engine, const Operation& operation, const Request& request,
                              std::string_view reason, std::optional<std::uint64_t> seen_version,
                              std::optional<RecordStatus> seen_status) {
    if (reason.empty()) return Error(ErrorKind::rejected_input, "purging a record requires a reason for the audit log");
    runtime::Core& core = *engine.core();
    const auto target = target_of(core, operation, request);
    if (!target) return target.error();
    auto purged = end_request(engine, operation, *target, [&] {
        return runtime::purge_record(*target, core.scheduler(), reason, seen_version, seen_status);
    });
    if (purged ? *purged : purged.error().code() == "lock-left")
        audit_if_possible(core, *target, "purge", seen_version.value_or(0), reason);
    return purged;
}

}  // namespace

Result<std::string> Engine::trace_id(const Operation& operation, const Request& request) const {
    if (core_->inherited()) return base::forked_error();
    auto identity = identify::Identification(operation.state()->identifier, request).key();
    if (!identity) return std::move(identity).error();
    return std::move(identity->trace_id);
}

Result<std::optional<Record>> Engine::inspect(const Operation& operation, const Request& request) const {
    const auto target = target_of(*core_, operation, request);
    if (!target) return target.error();
    auto found = runtime::find_record(*target->store, target->trace_id);
    if (found && *found) {
        const payload::RecordDetails details = payload::take_details(**found);
        (*found)->provider_key = runtime::provider_key_of(**found, details);
    }
    return found;
}

std::string identify::claimed_marks(const Engine& engine, const Operation& operation, const Request& request) {
    const auto target = target_of(*engine.core(), operation, request);
    if (!target) return {};
    const auto found = runtime::find_record(*target->store, target->trace_id);
    return found && *found ? payload::read_details(**found).marks : std::string();
}

Result<bool> Engine::settle(const Operation& operation, const Request& request, const Resolution& resolution,
                            std::string_view reason, std::optional<std::uint64_t> seen_version) const {
    if (reason.empty())
        return Error(ErrorKind::rejected_input, "settling a record requires a reason for the audit log");
    const auto target = target_of(*core_, operation, request);
    if (!target) return target.error();
    const auto seen = runtime::find_record(*target->store, target->trace_id);
    if (!seen) return seen.error();
    if (!*seen || seen_version.value_or((*seen)->version) != (*seen)->version) return false;
    const bool rows_missing =
        (*seen)->status == RecordStatus::unknown && runtime::may_lack_rows(operation.state()->has_own_rows, **seen);
    if (auto rows = runtime::check_rows(rows_missing, resolution); !rows) return std::move(rows).error();
    const auto write = [&] { return runtime::settle_record(*target, **seen, resolution, reason); };
    auto settled = admin::is_failure(resolution) ? end_request(*this, operation, *target, write) : write();
    if (settled && *settled)
        audit_if_possible(*core_, *target, runtime::audit_action(resolution.kind), (*seen)->version, reason);
    return settled;
}

Result<bool> Engine::purge(const Operation& operation, const Request& request, std::string_view reason,
                           std::optional<std::uint64_t> seen_version) const {
    return purge_by_request(*this, operation, request, reason, seen_version, std::nullopt);
}

Result<bool> Engine::purge(const Operation& operation, const Request& request, std::string_view reason,
                           std::uint64_t seen_version, RecordStatus seen_status) const {
    return purge_by_request(*this, operation, request, reason, seen_version, seen_status);
}

}  // namespace nebis
