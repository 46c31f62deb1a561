// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/standing_entries.hpp"

#include "base/digest.hpp"
#include "identify/trace_id.hpp"
#include "nebis/split.hpp"
#include "payload/standing_entry.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_listed_effects = 100;
/// No request is compared with an entry, so any scheme that all releases know will do.
constexpr std::uint8_t entry_hash_scheme = 2;

/// The store's jobs point into it.
struct StandingEntry {
    std::string trace_id, operation, instance, details;
    RequestHash hash;
    Response closed{200, {}, "withdrawn, because its request went on"};
};

std::string entry_trace_id(const FailedRequest& request) {
    return identify::make_step_trace_id(request.run, "!", request.ended_by);
}

std::shared_ptr<const StandingEntry> make_standing_entry(const EngineContext& engine, const FailedRequest& request) {
    auto entry = std::make_shared<StandingEntry>();
    entry->trace_id = entry_trace_id(request);
    entry->operation = payload::standing_entry_operation(request.operation);
    entry->instance = engine.instance;
    entry->hash = {entry_hash_scheme, base::sha256(entry->trace_id)};

    payload::StoredStanding standing{telemetry::key_hash(request.trace_id), request.effects.size(), {}};
    for (const auto& step : std::span(request.effects).first(std::min(standing.count, max_listed_effects)))
        standing.effects.push_back(
            {step.name, step.item,
             identify::make_step_key(request.keys_from_run ? request.run : request.trace_id, step.name, step.item)});
    std::string& line = entry->details = request.details;
    payload::append_standing(line, standing);
    payload::bind_details(line, entry->hash);
    line.push_back('\n');
    return entry;
}

/// Writes the entry of the attempt with this version.
Result<void> write_entry_of_attempt(const EngineContext& engine, OperationState& operation,
                                    const ExecutionState& execution, std::uint64_t version, RecordStatus status,
                                    const StoreDeadline& deadline) {
    const StepRun& run = *execution.steps;
    const StepRun::Inherited& inherited = run.inherited();
    FailedRequest request{
        .trace_id = execution.trace_id,
        .operation = operation.stored_name,
        .run = run.stored().run,
        .keys_from_run = run.stored().keys_from_run,
        .details = (inherited.fields.empty() ? payload::start_details() : inherited.fields) + inherited.details,
        .ended_by = std::to_string(version),
        .owner = execution.owner,
        .lease = operation.settings.lease,
        .retention = operation.settings.retention,
        .effects = run.standing_effects()};
    const bool hides_key = operation.settings.store_details == config::StoreDetails::never &&
                           execution.trace_id.starts_with(identify::hashed_tag);
    if (!hides_key) payload::append_detail(request.details, "key", execution.key);

    const std::string trace_id = entry_trace_id(request);
    for (const Shard* shard = &operation.shards.of(trace_id);;) {
        auto written = write_standing_entry(engine, *shard->store, request, status, deadline);
        shard = !written && written.error().code() == shard_moved ? operation.shards.moved(trace_id, *shard) : nullptr;
        if (!shard) return written;
    }
}

}  // namespace

Result<void> write_standing_entry(const EngineContext& engine, StoreClient& store, const FailedRequest& request,
                                  RecordStatus status, const StoreDeadline& deadline) {
    using Kind = BeginOutcome::Kind;
    const auto entry = make_standing_entry(engine, request);
    const Owner& owner = request.owner;
    BeginRequest claim;
    claim.trace_id = entry->trace_id;
    claim.operation = entry->operation;
    claim.owner = owner;
    claim.request_hash = entry->hash;
    claim.lease_millis = request.lease.count();
    claim.retention_millis = request.retention.count();
    claim.not_after = store.clock().at(deadline.first);
    claim.instance = entry->instance;
    claim.request_snapshot = entry->details;
    const auto begun = run_job<BeginOutcome>(store, std::make_shared<StoreJob>(claim, deadline, entry));
    if (!begun) return begun.error();
    if (begun->kind == Kind::finished || (begun->record && begun->record->status == status)) return {};

    FinishRequest finish;
    finish.trace_id = entry->trace_id;
    finish.version = begun->record ? begun->record->version : begun->version;
    finish.owner = begun->kind == Kind::acquired ? owner : begun->record ? begun->record->owner : begun->owner;
    finish.status = status;
    finish.retention_millis = claim.retention_millis;
    if (is_terminal(status)) finish.response = &entry->closed;
    const auto finished = finish_patiently(store, finish, deadline, entry);
    if (!finished) return finished.error();
    if (finished->applied || (finished->current && is_terminal(finished->current->status))) return {};
    return Error(ErrorKind::unavailable, "the list of standing effects could not be written in time");
}

Result<void> add_standing_entry(const EngineContext& engine, OperationState& operation, const ExecutionState& request,
                                const StoreDeadline& deadline) {
    auto written = write_entry_of_attempt(engine, operation, request, request.version.load(std::memory_order_acquire),
                                          RecordStatus::unknown, deadline);
    if (written)
        engine.telemetry->log->write({.level = telemetry::Level::error,
                                      .message = "a request has failed, and an effect of its steps was not undone",
                                      .operation = *operation.name,
                                      .key_hash = telemetry::key_hash(request.trace_id),
                                      .hint = "see `nebis records list --standing`"});
    return written;
}

Result<void> withdraw_standing_entry(const EngineContext& engine, OperationState& operation,
                                     const ExecutionState& request, std::uint64_t version,
                                     const StoreDeadline& deadline) {
    return write_entry_of_attempt(engine, operation, request, version, RecordStatus::success, deadline);
}

}  // namespace nebis::runtime
