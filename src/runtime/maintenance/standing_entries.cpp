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

std::shared_ptr<const StandingEntry> make_standing_entry(const EngineContext& engine, const OperationState& operation,
                                                         const ExecutionState& request, std::uint64_t version) {
    const StepRun& run = *request.steps;
    const payload::StoredSteps& stored = run.stored();
    auto entry = std::make_shared<StandingEntry>();
    entry->trace_id = identify::make_step_trace_id(stored.run, "!", std::to_string(version));
    entry->operation = payload::standing_entry_operation(operation.stored_name);
    entry->instance = engine.instance;
    entry->hash = {entry_hash_scheme, base::sha256(entry->trace_id)};

    const std::vector<StepRun::Entry> effects = run.standing_effects();
    payload::StoredStanding standing{telemetry::key_hash(request.trace_id), effects.size(), {}};
    for (const StepRun::Entry& step : std::span(effects).first(std::min(effects.size(), max_listed_effects)))
        standing.effects.push_back(
            {step.name, step.item,
             identify::make_step_key(stored.keys_from_run ? stored.run : request.trace_id, step.name, step.item)});

    std::string& line = entry->details;
    line =
        (run.inherited().fields.empty() ? payload::start_details() : run.inherited().fields) + run.inherited().details;
    const bool hides_key = operation.settings.store_details == config::StoreDetails::never &&
                           request.trace_id.starts_with(identify::hashed_tag);
    if (!hides_key) payload::append_detail(line, "key", request.key);
    payload::append_standing(line, standing);
    payload::bind_details(line, entry->hash);
    line.push_back('\n');
    return entry;
}

/// Creates the entry if it is missing, and gives it the status unless it is closed.
Result<void> write_standing_entry(const Shard& shard, OperationState& operation,
                                  const std::shared_ptr<const StandingEntry>& entry, const Owner& owner,
                                  RecordStatus status, const StoreDeadline& deadline) {
    using Kind = BeginOutcome::Kind;
    StoreClient& store = *shard.store;
    BeginRequest claim;
    claim.trace_id = entry->trace_id;
    claim.operation = entry->operation;
    claim.owner = owner;
    claim.request_hash = entry->hash;
    claim.lease_millis = operation.settings.lease.count();
    claim.retention_millis = operation.settings.retention.count();
    claim.not_after = store.clock().at(deadline.first);
    claim.instance = entry->instance;
    claim.request_snapshot = entry->details;
    const auto begun = run_job<BeginOutcome>(store, std::make_shared<StoreJob>(claim, deadline, entry));
    if (!begun && begun.error().code() == shard_moved)
        if (const Shard* const moved = operation.shards.moved(entry->trace_id, shard))
            return write_standing_entry(*moved, operation, entry, owner, status, deadline);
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

}  // namespace

Result<void> add_standing_entry(const EngineContext& engine, OperationState& operation, const ExecutionState& request,
                                const StoreDeadline& deadline) {
    const auto entry = make_standing_entry(engine, operation, request, request.version.load(std::memory_order_acquire));
    auto written = write_standing_entry(operation.shards.of(entry->trace_id), operation, entry, request.owner,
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
    const auto entry = make_standing_entry(engine, operation, request, version);
    return write_standing_entry(operation.shards.of(entry->trace_id), operation, entry, request.owner,
                                RecordStatus::success, deadline);
}

}  // namespace nebis::runtime
