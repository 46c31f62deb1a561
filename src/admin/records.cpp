// SPDX-License-Identifier: Apache-2.0
#include "base/owner_id.hpp"
#include "nebis/engine.hpp"
#include "runtime/engine/core.hpp"

#include <utility>

/// What operators do to a record: look, settle, purge. Every change of theirs is an audit line in the log, with its
/// reason.
namespace nebis {
namespace {

using runtime::Core;
using runtime::OperationState;
using runtime::StoreClient;
using runtime::StoreJob;

constexpr auto operator_wait = std::chrono::seconds(5);

Deadline soon() { return std::chrono::steady_clock::now() + operator_wait; }

struct Target {
    OperationState& operation;
    std::string trace_id;
    Deadline deadline;

    StoreClient& store() const { return *operation.shards.of(trace_id).store; }
};

/// With `seen_version`, only the record of that version.
Result<std::optional<Record>> look(const Target& target, std::optional<std::uint64_t> seen_version = {}) {
    auto key = std::make_shared<const std::string>(target.trace_id);
    auto job = std::make_shared<StoreJob>(FindRequest{*key}, target.deadline, key);
    if (auto lost = target.store().run(job)) return *std::move(lost);
    auto& found = std::get<Result<FindOutcome>>(job->out);
    if (!found) return found.error();
    if (seen_version && found->record && found->record->version != *seen_version) return std::optional<Record>();
    return std::move(found->record);
}

Result<Target> target_of(const Core& core, const Operation& operation, const Request& request) {
    if (core.inherited()) return base::forked_error();
    OperationState& state = *operation.state();
    identify::Identification who(state.identifier, request);
    auto identity = who.key();
    if (!identity) return std::move(identity).error();
    if (!identity->keyed)
        return Error(ErrorKind::rejected_input, "the request has no key, so there is no record")
            .with_code("key-missing");
    // A record under a key of the previous release is the one that answers this request.
    for (identify::Identity& previous : who.previous_identities(*identity)) {
        Target target{state, std::move(previous.trace_id), soon()};
        auto record = look(target);
        if (!record) return std::move(record).error();
        if (!*record || (is_final((*record)->status) && (*record)->expire_time <= (*record)->now)) continue;
        if (state.identifier.hash_under_previous_key(request, **record)) return target;
    }
    return Target{state, std::move(identity->trace_id), soon()};
}

void audit(Core& core, const Target& target, const char* what, const Record& record, std::string_view reason) {
    core.context()->telemetry->log->write({.level = telemetry::Level::warn,
                                           .message = what,
                                           .operation = *target.operation.name,
                                           .outcome = to_string(record.status),
                                           .key_hash = telemetry::key_hash(target.trace_id),
                                           .attempt = record.attempts,
                                           .version = record.version,
                                           .store = target.store().data_source(),
                                           .detail = reason});
}

/// Steps A and C of an operator's change of a final row: no cached answer may survive it.
Result<void> evict(Core& core, const Target& target, const Owner* take) {
    core.context()->cache.drop(std::string_view(target.trace_id));
    if (!target.operation.gate) return {};
    return target.operation.gate->evict(target.trace_id, take, target.operation.settings.lease.count(), soon());
}

/// Step A.
Result<void> lock_out(Core& core, const Target& target) {
    const Owner operators = base::new_owner_id();
    auto taken = evict(core, target, &operators);
    // Its lock may stand all the same, and would keep the key from everybody for a lease.
    if (!taken && taken.error().kind() == ErrorKind::maybe_applied)
        (void)core.scheduler().evict_later(target.operation.gate, target.trace_id);
    return taken;
}

/// Step C.
Result<void> let_in(Core& core, const Target& target) {
    const auto dropped = evict(core, target, nullptr);
    if (dropped) return {};
    const bool repeated = core.scheduler().evict_later(target.operation.gate, target.trace_id);
    return Error(ErrorKind::unavailable, "the record is deleted, but the lock service still holds its lock",
                 dropped.error().text(),
                 repeated ? "no action is needed: Nebis releases the lock when the lock service responds again"
                          : "purge it again, or wait for one lease")
        .with_code("lock-left");
}

/// "Did not happen" needs a proof that it no longer can: a settled record has one, a transaction needs none.
bool may_still_happen(const Target& target, const Record& record) {
    return !is_final(record.status) && target.operation.settings.mode != Mode::atomic;
}

/// Step B.
Result<bool> remove(Core& core, const Target& target, std::string_view reason,
                    std::optional<std::uint64_t> seen_version) {
    auto seen = look(target, seen_version);
    if (!seen) return std::move(seen).error();
    if (!*seen) return false;
    auto kept = std::make_shared<std::pair<Record, Result<bool>>>(**seen, false);
    auto lost = target.store().with_session(target.deadline, [kept](StoreSession& session, Deadline deadline) {
        kept->second = session.purge(kept->first.trace_id, kept->first.version, deadline);
        return kept->second.has_value() || !runtime::is_outage(kept->second.error());
    });
    Result<bool> removed = lost ? Result<bool>(*std::move(lost)) : kept->second;
    if (!removed && removed.error().kind() == ErrorKind::maybe_applied) {
        const auto now = look(target);
        if (now && (!*now || (*now)->version != (*seen)->version)) removed = true;
    }
    if (!removed || !*removed) return removed;
    if ((*seen)->response) core.context()->answer_files.drop(*(*seen)->response);
    audit(core, target,
          may_still_happen(target, **seen) ? "an operator purged a record whose effect may still happen: at-least-once"
                                           : "an operator purged a record",
          **seen, reason);
    return removed;
}

}  // namespace

Result<std::string> Engine::trace_id(const Operation& operation, const Request& request) const {
    if (core_->inherited()) return base::forked_error();
    auto identity = identify::Identification(operation.state()->identifier, request).key();
    if (!identity) return std::move(identity).error();
    return std::move(identity->trace_id);
}

Result<std::optional<Record>> Engine::inspect(const Operation& operation, const Request& request) const {
    auto target = target_of(*core_, operation, request);
    if (!target) return std::move(target).error();
    return look(*target);
}

Result<bool> Engine::settle(const Operation& operation, const Request& request, const Resolution& resolution,
                            std::string_view reason, std::optional<std::uint64_t> seen_version) const {
    if (reason.empty())
        return Error(ErrorKind::rejected_input, "settling a record requires a reason for the audit log");
    auto target = target_of(*core_, operation, request);
    if (!target) return std::move(target).error();
    auto seen = look(*target, seen_version);
    if (!seen) return std::move(seen).error();
    if (!*seen || (*seen)->status != RecordStatus::unknown || resolution.kind == Resolution::Kind::dont_know)
        return false;

    struct Kept {
        Record record;
        Response response;
    };
    auto kept = std::make_shared<const Kept>(Kept{**seen, resolution.response});
    FinishRequest finish;
    finish.trace_id = kept->record.trace_id;
    finish.version = kept->record.version;
    finish.owner = kept->record.owner;
    finish.new_owner = base::new_owner_id();
    finish.from_processing = false;
    finish.retention_millis = target->operation.settings.retention.count();
    switch (resolution.kind) {
        case Resolution::Kind::happened: finish.status = RecordStatus::success; break;
        case Resolution::Kind::refused: finish.status = RecordStatus::rejected; break;
        default: finish.status = RecordStatus::fail; break;
    }
    if (is_terminal(finish.status)) finish.response = &kept->response;
    auto job = std::make_shared<StoreJob>(finish, target->deadline, kept);
    if (auto lost = target->store().run(job)) return *std::move(lost);
    const auto& outcome = std::get<Result<FinishOutcome>>(job->out);
    if (!outcome) return outcome.error();
    if (!outcome->applied) return false;
    core_->context()->cache.drop(std::string_view(target->trace_id));
    Record after = kept->record;
    after.status = finish.status;
    audit(*core_, *target, "an operator settled a record", after, reason);
    return true;
}

Result<bool> Engine::purge(const Operation& operation, const Request& request, std::string_view reason,
                           std::optional<std::uint64_t> seen_version) const {
    if (reason.empty()) return Error(ErrorKind::rejected_input, "purging a record requires a reason for the audit log");
    auto target = target_of(*core_, operation, request);
    if (!target) return std::move(target).error();
    if (seen_version) {  // nobody is kept out for the sake of a record that went long ago
        const auto seen = look(*target, seen_version);
        if (!seen) return seen.error();
        if (!*seen) return false;
    }
    if (auto locked = lock_out(*core_, *target); !locked) return std::move(locked).error();
    target->deadline = soon();
    auto removed = remove(*core_, *target, reason, seen_version);
    const auto free = let_in(*core_, *target);  // whatever came of the row: nobody else drops that lock
    if (!removed) return removed;
    if (!free) return free.error();
    return removed;
}

}  // namespace nebis
