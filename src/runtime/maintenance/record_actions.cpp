// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/record_actions.hpp"

#include "base/owner_id.hpp"
#include "identify/senders/response_binding.hpp"
#include "identify/trace_id.hpp"
#include "nebis/batch_purge.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/privacy/secrets.hpp"
#include "payload/record_details.hpp"
#include "payload/response_size.hpp"
#include "runtime/attempt/write_marks.hpp"
#include "runtime/backend/parallel.hpp"

#include <thread>
#include <utility>

namespace nebis::runtime {
namespace {

void log_action(const RecordTarget& target, const char* what, const Record& record, std::string_view reason) {
    target.engine.telemetry->log->write({.level = telemetry::Level::warn,
                                         .message = what,
                                         .operation = target.operation,
                                         .outcome = to_string(record.status),
                                         .key_hash = telemetry::key_hash(target.trace_id),
                                         .attempt = record.attempts,
                                         .version = record.version,
                                         .store = target.store->data_source(),
                                         .detail = reason});
}

std::string lock_name_of(const RecordTarget& target) {
    return target.table_id.empty() ? target.trace_id : identify::make_lock_name(target.table_id, target.trace_id);
}

bool retry_eviction(const RecordTarget& target, Scheduler& scheduler) {
    return scheduler.evict_later(target.gate, target.trace_id, lock_name_of(target));
}

/// Drops the cached responses. Gives the key's lock to `take`, or releases it.
Result<void> evict_record(const RecordTarget& target, const Owner* take) {
    target.engine.cache.drop(std::string_view(target.trace_id));
    if (!target.gate) return {};
    return target.gate->evict(lock_name_of(target), take, target.lease.count(), admin_deadline());
}

Result<void> lock_key(const RecordTarget& target, Scheduler& scheduler) {
    const Owner operators = base::new_owner_id();
    auto taken = evict_record(target, &operators);
    // The lock may have been taken, and would block the key for a lease.
    if (!taken && taken.error().kind() == ErrorKind::maybe_applied) (void)retry_eviction(target, scheduler);
    return taken;
}

Result<void> unlock_key(const RecordTarget& target, Scheduler& scheduler) {
    const auto dropped = evict_record(target, nullptr);
    if (dropped) return {};
    const bool repeated = retry_eviction(target, scheduler);
    return Error(ErrorKind::unavailable, "the record is deleted, but the lock service still holds its lock",
                 dropped.error().text(),
                 repeated ? "no action is needed: Nebis releases the lock when the lock service responds again"
                          : "purge it again, or wait for one lease")
        .with_code("lock-left");
}

Result<std::vector<bool>> delete_rows(StoreClient& store, std::vector<PurgeRequest> rows) {
    auto deleted = std::make_shared<Result<std::vector<bool>>>(std::vector<bool>(rows.size()));
    auto lost = store.with_session(admin_deadline(),
                                   [deleted, rows = std::move(rows)](StoreSession& session, Deadline deadline) {
                                       *deleted = purge_all(session, rows, deadline);
                                       return deleted->has_value() || !is_outage(deleted->error());
                                   });
    if (lost) return *std::move(lost);
    return *deleted;
}

/// Completes the deletion of the record that was number `index` in `delete_rows`.
Result<bool> after_deletion(const RecordTarget& target, const Record& seen, std::string_view reason,
                            const Result<std::vector<bool>>& deleted, std::size_t index) {
    Result<bool> removed = deleted ? Result<bool>((*deleted)[index]) : deleted.error();
    if (!removed && removed.error().kind() == ErrorKind::maybe_applied) {
        const auto now = find_record(*target.store, target.trace_id);
        if (now && (!*now || (*now)->version != seen.version)) removed = true;
    }
    if (!removed || !*removed) return removed;
    if (seen.response) target.engine.answer_files.drop(*seen.response);
    // An unfinished attempt may still have its effect, unless that is all part of a transaction.
    log_action(target,
               !is_final(seen.status) && (!target.atomic || !seen.outcome_ref.empty())
                   ? "an operator purged a record whose effect may still happen: at-least-once"
                   : "an operator purged a record",
               seen, reason);
    return removed;
}

Result<bool> delete_record(const RecordTarget& target, const Record& seen, std::string_view reason) {
    return after_deletion(target, seen, reason, delete_rows(*target.store, {{seen.trace_id, seen.version}}), 0);
}

/// A store deletes by version, and an open record keeps its version when it finishes. So an open record first becomes
/// FAIL, in a write that compares the status.
Result<bool> release_if_open(const RecordTarget& target, const Record& seen) {
    if (is_final(seen.status)) return true;
    auto trace_id = std::make_shared<const std::string>(seen.trace_id);
    FinishRequest release;
    release.trace_id = *trace_id;
    release.version = seen.version;
    release.owner = seen.owner;
    release.new_owner = base::new_owner_id();
    release.status = RecordStatus::fail;
    release.from_processing = seen.status == RecordStatus::processing;
    release.from_unknown = seen.status == RecordStatus::unknown;
    release.retention_millis = target.retention.count();
    return finish_as_operator(target, release, trace_id);
}

/// A released record that was not deleted counts as purged: a retry has already taken its free key.
Result<bool> counts_as_purged(const Record& seen, const Result<bool>& deleted) {
    return deleted && !is_final(seen.status) ? Result<bool>(true) : deleted;
}

/// Deletes a record only while it has the status that was seen.
Result<bool> delete_unchanged_record(const RecordTarget& target, const Record& seen, std::string_view reason) {
    if (auto released = release_if_open(target, seen); !released || !*released) return released;
    return counts_as_purged(seen, delete_record(target, seen, reason));
}

Result<std::optional<Record>> find_as_seen(const RecordTarget& target, std::optional<std::uint64_t> version,
                                           std::optional<RecordStatus> status) {
    auto found = find_record(*target.store, target.trace_id);
    if (!found && found.error().kind() == ErrorKind::corrupt && target.find_without_bodies)
        found = target.find_without_bodies();
    if (found && *found &&
        (version.value_or((*found)->version) != (*found)->version ||
         status.value_or((*found)->status) != (*found)->status))
        found->reset();
    return found;
}

/// Returns the response as the record will hold it, bound to the sender that claimed the key. The record is read again,
/// because an operator's view of it has no details. If it has changed, the write that follows is not applied.
Result<Response> settled_response(const RecordTarget& target, const Response& given) {
    Response response = payload::without_credentials(given);
    if (auto safe = target.engine.sealing->on() ? std::nullopt : payload::without_secrets(response))
        response = *std::move(safe);
    const auto claimed = find_record(*target.store, target.trace_id);
    // With sealing, an unreadable record may only mean that this process lacks a key that the instances have.
    const bool is_damaged = !claimed && claimed.error().kind() == ErrorKind::corrupt && !target.engine.sealing->on();
    if (!claimed && !is_damaged) return claimed.error();
    if (is_damaged || !*claimed) return response;
    const std::vector<Header> binding = payload::claimed_binding(**claimed);
    identify::add_binding(response, binding);
    if (binding.empty() || payload::fits_store(response, target.store->response_limit())) return response;
    Response tombstone{response.status, {}, {}, true};
    identify::add_binding(tombstone, binding);
    return tombstone;
}

}  // namespace

RecordTarget RecordTarget::of(EngineContext& engine, const OperationState& operation, std::string trace_id) {
    auto store = operation.shards.of(trace_id).store;
    const config::OperationSettings& settings = operation.settings;
    return {engine,
            std::move(store),
            operation.gate,
            operation.stored_name,
            std::move(trace_id),
            settings.lease,
            settings.retention,
            settings.mode == Mode::atomic,
            {},
            operation.table_id};
}

Result<std::optional<Record>> find_record(StoreClient& store, const std::string& trace_id,
                                          const StoreDeadline& deadline) {
    auto key = std::make_shared<const std::string>(trace_id);
    auto found = run_job<FindOutcome>(store, std::make_shared<StoreJob>(FindRequest{*key}, deadline, key));
    if (!found) return std::move(found).error();
    return std::move(found->record);
}

Result<bool> finish_as_operator(const RecordTarget& target, const FinishRequest& finish,
                                std::shared_ptr<const void> owner) {
    const auto job = std::make_shared<StoreJob>(finish, admin_deadline(), std::move(owner));
    auto outcome = run_job<FinishOutcome>(*target.store, job);
    if (!outcome && outcome.error().kind() == ErrorKind::maybe_applied) {
        const auto now = find_record(*target.store, target.trace_id);
        if (now && *now && (*now)->owner == *finish.new_owner) return true;
    }
    if (!outcome) return std::move(outcome).error();
    return outcome->applied;
}

Result<FinishOutcome> finish_patiently(StoreClient& store, const FinishRequest& request, const StoreDeadline& deadline,
                                       const std::shared_ptr<const void>& owner) {
    constexpr std::chrono::milliseconds max_pause{128};
    for (std::chrono::milliseconds pause{2};; pause *= 2) {
        auto outcome = run_job<FinishOutcome>(store, std::make_shared<StoreJob>(request, deadline, owner));
        if (outcome) return outcome;
        const Deadline now = std::chrono::steady_clock::now();
        if (store.pace().is_slow(now)) pause = std::min(pause, max_pause);
        if (pause > max_pause || now + pause >= deadline.current(store.pace().signs())) return outcome;
        const ErrorKind kind = outcome.error().kind();
        if (kind != ErrorKind::unavailable && kind != ErrorKind::overloaded) return outcome;
        std::this_thread::sleep_for(pause);
    }
}

std::optional<RecordStatus> settle_by_mark(StoreClient& store, const std::string& trace_id,
                                           std::chrono::milliseconds retention) {
    const auto found = find_record(store, trace_id);
    if (!found || !*found) return std::nullopt;
    const Record& record = **found;
    const bool completed = is_completed(record);
    if (!completed && !is_unwritten(record, *store.store())) return std::nullopt;
    const auto shared = std::make_shared<const std::pair<std::string, Response>>(trace_id, completed_response(record));
    FinishRequest finish;
    finish.trace_id = shared->first;
    finish.version = record.version;
    finish.owner = record.owner;
    finish.new_owner = base::new_owner_id();
    finish.status = completed ? RecordStatus::success : RecordStatus::fail;
    finish.from_processing = false;
    finish.retention_millis = retention.count();
    if (completed)
        finish.response = &shared->second;
    else
        finish.outcome_ref = payload::unwritten_reference;
    const auto settled = finish_patiently(store, finish, admin_deadline(), shared);
    return settled && settled->applied ? std::optional(finish.status) : std::nullopt;
}

RecordStatus settled_status(Resolution::Kind kind) noexcept {
    if (kind == Resolution::Kind::happened) return RecordStatus::success;
    return kind == Resolution::Kind::refused ? RecordStatus::rejected : RecordStatus::fail;
}

Error steps_would_run_again() {
    return Error(ErrorKind::rejected_input, "the request has steps, and the finished ones would run again", {},
                 "settle its unknown step, if it has one, and retry the request")
        .with_code("invalid");
}

Result<bool> settle_record(const RecordTarget& target, const Record& seen, const Resolution& resolution,
                           std::string_view reason, const char* evidence) {
    if (seen.status != RecordStatus::unknown || resolution.kind == Resolution::Kind::dont_know) return false;
    if (resolution.kind == Resolution::Kind::did_not_happen && !payload::read_details(seen).steps.run.empty())
        return steps_would_run_again();
    Result<Response> response = Response();
    if (is_terminal(settled_status(resolution.kind))) response = settled_response(target, resolution.response);
    if (!response) return std::move(response).error();
    auto shared = std::make_shared<const std::pair<std::string, Response>>(seen.trace_id, *std::move(response));
    FinishRequest finish;
    finish.trace_id = shared->first;
    finish.version = seen.version;
    finish.owner = seen.owner;
    finish.new_owner = base::new_owner_id();
    finish.from_processing = false;
    finish.retention_millis = target.retention.count();
    finish.status = settled_status(resolution.kind);
    finish.outcome_ref = evidence;
    if (is_terminal(finish.status)) finish.response = &shared->second;
    if (auto applied = finish_as_operator(target, finish, shared); !applied || !*applied) return applied;
    target.engine.cache.drop(std::string_view(target.trace_id));
    Record after = seen;
    after.status = finish.status;
    log_action(target, "an operator or a resolver settled a record", after, reason);
    return true;
}

Result<bool> replace_uncached(const RecordTarget& target, Scheduler& scheduler, const Record& after,
                              std::string_view reason, const std::function<Result<bool>()>& replace) {
    if (auto locked = lock_key(target, scheduler); !locked) return std::move(locked).error();
    Result<bool> replaced = replace();
    const auto unlocked = unlock_key(target, scheduler);  // also after a failure
    if (!replaced || !*replaced) return replaced;
    log_action(target, "an operator or a resolver settled a record", after, reason);
    if (unlocked) return true;
    return Error(ErrorKind::unavailable, "the record is settled, but the lock service still holds its lock",
                 unlocked.error().detail(), "the lock expires after one lease")
        .with_code("lock-left");
}

Result<bool> purge_record(const RecordTarget& target, Scheduler& scheduler, std::string_view reason,
                          std::optional<std::uint64_t> seen_version, std::optional<RecordStatus> seen_status) {
    if (seen_version) {  // a stale purge must not lock the key
        const auto seen = find_as_seen(target, seen_version, seen_status);
        if (!seen) return seen.error();
        if (!*seen) return false;
    }
    if (auto locked = lock_key(target, scheduler); !locked) return std::move(locked).error();
    const auto seen = find_as_seen(target, seen_version, seen_status);
    const auto remove = seen_status ? delete_unchanged_record : delete_record;
    Result<bool> removed = !seen ? Result<bool>(seen.error()) : *seen ? remove(target, **seen, reason) : false;
    const auto unlocked = unlock_key(target, scheduler);  // also after a failure
    if (removed && !unlocked) return unlocked.error();
    return removed;
}

std::vector<Result<bool>> purge_records(std::span<const SeenRecord> records, Scheduler& scheduler,
                                        std::string_view reason) {
    std::vector<Result<bool>> results(records.size(), false);
    std::vector<std::optional<Record>> locked(records.size());
    const auto prepare = [&](std::size_t i) -> Result<bool> {
        const RecordTarget& target = records[i].target;
        auto found = find_as_seen(target, records[i].version, records[i].status);
        if (!found) return std::move(found).error();
        if (!*found) return false;
        if (auto taken = lock_key(target, scheduler); !taken) return std::move(taken).error();
        locked[i] = *std::move(found);
        return release_if_open(target, *locked[i]);
    };
    for_each_in_parallel(records.size(), batch_threads, [&](std::size_t i) { results[i] = prepare(i); });

    std::vector<PurgeRequest> rows;
    std::vector<std::size_t> places(records.size());
    for (std::size_t i = 0; i < records.size(); ++i) {
        places[i] = rows.size();
        if (results[i] && *results[i]) rows.push_back({locked[i]->trace_id, locked[i]->version});
    }
    const auto deleted =
        rows.empty() ? std::vector<bool>() : delete_rows(*records.front().target.store, std::move(rows));

    for_each_in_parallel(records.size(), batch_threads, [&](std::size_t i) {
        if (!locked[i]) return;
        const RecordTarget& target = records[i].target;
        if (results[i] && *results[i])
            results[i] = counts_as_purged(*locked[i], after_deletion(target, *locked[i], reason, deleted, places[i]));
        const auto unlocked = unlock_key(target, scheduler);  // also after a failure
        if (results[i] && *results[i] && !unlocked) results[i] = unlocked.error();
    });
    return results;
}

}  // namespace nebis::runtime
