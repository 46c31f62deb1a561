// SPDX-License-Identifier: Apache-2.0
// The actions of a Call that send a request to the gate or the store, and turn the reply into an event.
#include "base/coverage_point.hpp"
#include "base/failpoint.hpp"
#include "base/process_pause.hpp"
#include "identify/forwarded.hpp"
#include "nebis/split.hpp"
#include "payload/record_details.hpp"
#include "protocol/record_rules.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/attempt/write_marks.hpp"
#include "runtime/call/call.hpp"
#include "runtime/call/request_log.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::chrono::milliseconds max_leave_time{5'000};
/// With this many calls in progress, a release soon gets company.
constexpr std::int64_t busy_calls = 16;

/// True if the record of the attempt with this version was deleted, and its key was then claimed anew. A take-over
/// keeps the creation time, and a version is at least the microsecond of its claim.
bool was_created_after(const Record& record, std::uint64_t version) {
    return record.version > version && (record.attempts == 1 || std::cmp_greater(record.create_time, version / 1000));
}

}  // namespace

// ---- the gate

Call::Next Call::enter(const Action& action) {
    const EnterRequest request{ctx_.execution.name_in_gate(), ctx_.execution.owner, hash_.value(),
                               ctx_.settings().lease.count(), ctx_.execution.key};
    GateClient& gate = *ctx_.operation->gate;
    if (gate.direct()) return entered(gate.enter(request, to_deadline(action.until)));
    auto job = std::make_shared<GateJob>(request, to_deadline(action.until), shared_from_this());
    job->cache_only = ctx_.rules().cache_only;
    if (blocking()) return enter_blocking(job);
    job->sink = shared_from_this();
    gate.submit(job);
    return std::nullopt;
}

protocol::Event Call::entered(Result<EnterOutcome> outcome) {
    if (!outcome) {
        ctx_.metrics().fail_open.add(ctx_.rules().fail_open ? 1 : 0);
        return failed(Event::Kind::enter_failed, std::move(outcome).error());
    }
    auto& counters = ctx_.engine->telemetry->metrics.instance().gate_cache;
    Event event = make_event(Event::Kind::entered, !ctx_.operation->gate->direct());
    event.enter = outcome->kind;
    event.remaining = outcome->remaining_millis;
    const bool kept_out = outcome->kind == EnterOutcome::Kind::held && !ctx_.rules().cache_only;
    if (kept_out || outcome->kind == EnterOutcome::Kind::finished) quota_.release();
    if (outcome->kind != EnterOutcome::Kind::finished) {
        counters[outcome->unreadable_result ? telemetry::CacheResult::unreadable : telemetry::CacheResult::miss].add();
        return event;
    }
    // The result of another request must never be replayed, whether it comes from a mixed-up connection or has the same
    // key. It counts as no reply.
    if (!outcome->result || outcome->result->trace_id != ctx_.execution.name_in_gate() ||
        outcome->result->request_hash != hash_.value() || !is_terminal(outcome->result->status)) {
        NEBIS_COVER("the gate's result was somebody else's");
        counters[telemetry::CacheResult::other_request].add();
        return failed(Event::Kind::enter_failed,
                      Error(ErrorKind::maybe_applied, "the lock service returned the result of another request"));
    }
    counters[telemetry::CacheResult::hit].add();
    outcome->result->trace_id = ctx_.execution.trace_id;  // the key of the local cache
    answers_.set_gate_result(*std::move(outcome->result));
    return event;
}

/// Releases the lock without waiting for the reply. An in-process gate caches no results.
Call::Next Call::leave(const Action& action) {
    if (left_before_answer_) return make_event(Event::Kind::proceed, false);
    GateClient& gate = *ctx_.operation->gate;
    LeaveRequest request{ctx_.execution.name_in_gate(), ctx_.execution.owner, nullptr, 0, ctx_.execution.key};
    // The deadline is generous, because no caller waits and a lock that is not released blocks its key for a whole
    // lease.
    const Deadline deadline = ctx_.now + std::min(ctx_.settings().lease, max_leave_time);
    if (gate.direct()) {
        if (const auto left = gate.leave(request, deadline); !left || !*left)
            NEBIS_COVER("the lock wasn't ours any more");
        return make_event(Event::Kind::proceed, false);
    }
    std::shared_ptr<const void> keeps = shared_from_this();
    if (action.keep) answers_.attach_result(request);
    auto job = std::make_shared<GateJob>(request, deadline, std::move(keeps));
    job->cache_only = ctx_.rules().cache_only;
    // A duplicate that meets the lock of a finished request reads its record, so that release can wait.
    if (request.result && ctx_.engine->drain.calls() >= busy_calls)
        gate.submit_soon(std::move(job));
    else
        gate.submit(job);
    return make_event(Event::Kind::proceed, false);
}

/// A non-blocking caller may retry a failure before this call's next step, and would be told "in progress" because of
/// this call's lock.
void Call::leave_before_answer() {
    try {
        (void)leave({.kind = Action::Kind::leave});
        left_before_answer_ = true;
    } catch (const std::exception&) {  // out of memory; the step after the answer tries again
    }
}

// ---- the store

Call::Next Call::to_store(const std::shared_ptr<StoreJob>& job) {
    if (!blocking()) {
        job->sink = shared_from_this();
        if (!options_.take_job || !options_.take_job(ctx_.store(), job)) ctx_.store().submit(job);
        return std::nullopt;
    }
    if (auto lost = ctx_.store().run(job)) return lost_job(*std::move(lost));
    return from_store(*job);
}

Call::Next Call::from_store(StoreJob& job) {
    switch (job.kind()) {
        case StoreJob::begins: claim_sent_ = job.sent; return begun(std::move(std::get<Result<BeginOutcome>>(job.out)));
        case StoreJob::finishes: return finished(std::move(std::get<Result<FinishOutcome>>(job.out)));
        case StoreJob::renews: return reserved(std::move(std::get<Result<RenewOutcome>>(job.out)));
        case StoreJob::finds: return found(std::move(std::get<Result<FindOutcome>>(job.out)));
        default: return corrected();
    }
}

/// The job has no result: it was refused, never sent, or not answered in time.
protocol::Event Call::lost_job(Error error) {
    step_.claim_failed(error);
    if (correction_.pending()) return correction_failed(std::move(error));
    if (error.kind() == ErrorKind::maybe_applied) result_.pin();
    switch (action_.kind) {
        case Action::Kind::enter: return entered(std::move(error));
        case Action::Kind::begin: {
            const bool unavailable = error.code() == store_away;
            if (!unavailable) ctx_.store().begin_failed(error);
            return not_begun(std::move(error), unavailable);
        }
        case Action::Kind::find: return failed(Event::Kind::find_failed, std::move(error));
        case Action::Kind::reserve: return failed(Event::Kind::reserved, std::move(error));
        default: ctx_.metrics().finish_failures.add(); return failed(Event::Kind::finish_failed, std::move(error));
    }
}

/// Tells the machine what it needs to know about a slow store.
void Call::note_slow_store(Event& event) const {
    using Kind = Event::Kind;
    if (event.kind == Kind::found || event.kind == Kind::find_failed) event.write_pending = claim_pending_;
    if (event.kind == Kind::finish_failed) event.write_pending = ctx_.store().pace().is_slow(ctx_.now);
    if (action_.kind != Action::Kind::finish || action_.what != Action::Finish::give_back) return;
    const bool may_start = !machine_.answered() && (!ctx_.engine->drain.closed() || step_.is_step());
    event.may_wait =
        may_start && (event.kind == Kind::finished || event.write_pending) && ctx_.now < store_deadline().limit;
}

/// `on-store-failure: allow` applies only if the store is unavailable. A request never runs without a record because
/// the store is busy or returned damaged data, because our own queue was long, or because this process was paused.
protocol::Event Call::not_begun(Error error, bool store_unavailable) {
    Event event = failed(Event::Kind::begin_failed, std::move(error));
    // After a mismatch the key is known to be taken.
    event.answered = !store_unavailable || correction_.tried() || resume_.resumed() ||
                     base::process_was_paused(ctx_.now, to_deadline(action_.until));
    return event;
}

BeginRequest Call::begin_request(const Action& action) {
    const config::OperationSettings& settings = ctx_.settings();
    const bool grace = ctx_.store().in_grace(settings.lease, ctx_.now);
    BeginRequest request;
    request.trace_id = ctx_.execution.trace_id;
    request.operation = ctx_.operation->stored_name;
    request.owner = ctx_.execution.owner;
    request.request_hash = hash_.value();
    request.status = settings.mode == Mode::mark ? RecordStatus::marked : RecordStatus::processing;
    request.lease_millis = settings.lease.count();
    request.retention_millis = settings.retention.count();
    request.unknown_retention_millis = settings.unknown_retention ? settings.unknown_retention->count() : 0;
    request.take_over_lease = action.take_over_lease && !grace;
    request.take_over_unknown = action.take_over_unknown;
    request.lapse = action.lapse && !grace;
    request.not_after = ctx_.store().clock().at(to_deadline(action.until));
    request.instance = ctx_.engine->instance;
    request.request_snapshot = snapshot_.for_claim(*ctx_.operation, ctx_.request, ctx_.execution, request.request_hash,
                                                   resume_.carried_journal());
    resume_.complete(request);
    provider_key_.complete(request);
    return request;
}

Call::Next Call::begin(const Action& action) {
    const StoreMillis reserved_until = resume_.reserved_until();
    const BeginRequest request = begin_request(action);
    base::failpoint("before-begin");
    if (ctx_.store().direct()) return begun(ctx_.store().begin(request, to_deadline(action.until), ctx_.now));
    claim_.open();
    const auto job = std::make_shared<StoreJob>(request, store_deadline(), shared_from_this());
    job->latest_not_after = reserved_until;
    if (!options_.take_job) step_.offer_journal(*job);  // a job that waits for others would hold up parallel steps
    return to_store(job);
}

Call::Next Call::begun(Result<BeginOutcome> outcome) {
    step_.claim_answered(outcome);
    if (!outcome) {
        const ErrorKind kind = outcome.error().kind();
        if (outcome.error().code() == shard_moved)
            if (const Shard* const moved = ctx_.operation->shards.moved(ctx_.execution.trace_id, *ctx_.shard)) {
                NEBIS_COVER("followed a key to the shard it moved to");
                ctx_.shard = moved;
                return begin(action_);
            }
        ctx_.store().begin_failed(outcome.error());
        return not_begun(std::move(outcome).error(),
                         kind == ErrorKind::unavailable || kind == ErrorKind::maybe_applied);
    }
    if (outcome->kind == BeginOutcome::Kind::other_scheme) {
        if (auto error = hash_.adopt_scheme(*outcome)) return not_begun(*std::move(error), false);
        // A claim keeps the record's scheme, which must say whether the attempt has steps. So such a record is
        // replaced.
        const std::optional<Record>& record = outcome->record;
        if (!record || record->status != RecordStatus::fail || !hash_.differs_in_steps(*record) ||
            record->request_hash != hash_.value() || correction_.tried())
            return begin(action_);
        if (auto error = hash_.reset()) return not_begun(*std::move(error), false);
        return to_store(correction_.start(hash_.value(), store_deadline(), false));
    }
    if (retry_late_begin(*outcome) || hash_.try_other_noise(*outcome)) return begin(action_);
    if (outcome->kind == BeginOutcome::Kind::unknown && outcome->record &&
        resume_.is_unfinished(*outcome->record, outcome->now))
        return resume_request(*std::move(outcome));
    if (provider_key_.prepare_take_over(*outcome)) return begin(action_);
    // With `claim: inside` a begin only finds out what became of an ambiguous commit.
    if (!ctx_.rules().claim_inside && correction_.applies_to(*outcome)) return correct();
    const protocol::Millis recovery = recoverable_at(*outcome);
    Event event = make_event(Event::Kind::begun, !ctx_.store().direct());
    apply_begin(event, *outcome);
    if (event.begin == BeginOutcome::Kind::acquired || event.ours)
        ctx_.store().begin_worked();
    else if (claim_lost_ == Deadline{})
        claim_.close();
    event.recoverable_at = recovery;
    event.sent = millis_of(claim_sent_);
    if (recovery != 0) flight_.abandon();  // the wait is longer than the joiners would allow their leader
    // This begin either checks an ambiguous commit (`claim: inside`) or repeats a begin whose reply was lost.
    const bool applied = event.ours && (!ctx_.rules().claim_inside || event.begin == BeginOutcome::Kind::finished);
    if (event.begin != BeginOutcome::Kind::late)
        count_ambiguous_write(applied ? telemetry::Resolved::applied : telemetry::Resolved::not_applied);
    return event;
}

/// Returns 0 unless only this process's start-up kept the begin from recovering the record. `ctx_.now` must still be
/// the time at which the begin was sent. A row that is locked but not committed has no version.
protocol::Millis Call::recoverable_at(const BeginOutcome& outcome) const {
    const bool expired = outcome.kind == BeginOutcome::Kind::in_progress && outcome.remaining_millis <= 0 &&
                         outcome.version != 0 && outcome.owner != ctx_.execution.owner;
    if (!expired || !(action_.take_over_lease || action_.lapse) || ctx_.rules().claim_inside) return 0;
    const Clock::time_point end = ctx_.store().end_of_start(ctx_.settings().lease);
    return ctx_.now < end ? millis_of(end) + 1 : 0;
}

/// A begin may be reported late because the store's clock was changed, or because another server replied. The reply has
/// corrected our estimate of that clock, so the begin is repeated once if the deadline allows. A begin is also late if
/// it had to wait for a connection to a slow store.
bool Call::retry_late_begin(const BeginOutcome& outcome) {
    if (outcome.kind != BeginOutcome::Kind::late) return false;
    const Deadline now = Clock::now();
    if (now >= to_deadline(action_.until)) {
        const StorePace& pace = ctx_.store().pace();
        const bool has_waited = pace.was_slow_lately(now) || pace.has_logged_in_since(claim_sent_);
        if (!has_waited || now >= store_deadline().limit) return false;
        action_.until = millis_of(now + ctx_.settings().budget / 2);
        budget_.refill(millis_of(now));
        return waited_for_slow_store_ = true;
    }
    if (retried_late_begin_) return false;
    NEBIS_COVER("began again by the store's new time");
    return retried_late_begin_ = true;
}

/// Applies the outcome of a begin that the store or a transaction runner sent.
void Call::apply_begin(Event& event, BeginOutcome& outcome) {
    auto& metrics = ctx_.metrics();
    using Kind = BeginOutcome::Kind;
    event.begin = outcome.kind;
    event.version = outcome.version;
    event.remaining = outcome.remaining_millis;
    event.ours = outcome.kind == Kind::in_progress && outcome.owner == ctx_.execution.owner;
    awaited_version_ = outcome.version;
    if (outcome.kind == Kind::in_progress && outcome.version == 0)
        ctx_.store().met_locked_record(ctx_.execution.trace_id, ctx_.rules().claim_inside);
    if (outcome.record) {
        event.row = view(outcome.record, outcome.now);
        event.ours = event.row.ours;
        if (event.version == 0) event.version = outcome.record->version;
        answers_.set_record(*std::move(outcome.record), outcome.now);
    }
    if (outcome.kind == Kind::acquired || event.ours) {
        resume_.claimed(outcome.attempts);
        const bool took_over = outcome.kind == Kind::acquired ? outcome.took_over : outcome.attempts != 1;
        provider_key_.claimed(outcome.attempts, took_over);
        step_.claimed(took_over);
    }
    if (outcome.kind == Kind::acquired)
        quota_.settle(outcome.attempts == 1);
    else if (outcome.kind != Kind::late)
        quota_.settle(event.ours);  // if ours, it is our own insert whose reply was lost
    switch (outcome.kind) {
        case Kind::acquired:
            ctx_.execution.attempt.store(outcome.attempts, std::memory_order_release);
            metrics.inserts.add();
            if (!snapshot_.empty()) metrics.stored_bytes[telemetry::Part::request].add(snapshot_.size());
            if (outcome.took_over && resume_.resumed()) {
                metrics.resumes.add();
            } else if (outcome.took_over) {
                NEBIS_COVER("took over an attempt that had not finished");
                metrics.takeovers.add();
                metrics.recoveries[telemetry::RecoveredTo::retry].add();
                // The record was UNKNOWN, and only the end of `unknown-retention` allowed the take-over.
                if (!action_.take_over_unknown) log_expired_unknown(ctx_, outcome);
            } else if (outcome.attempts > 1) {
                metrics.conflicts[telemetry::ConflictState::fail].add();
            } else if (outcome.counts_as_new) {
                metrics.conflicts[telemetry::ConflictState::expired].add();
            }
            break;
        case Kind::in_progress: metrics.conflicts[telemetry::ConflictState::processing].add(); break;
        case Kind::unknown: metrics.conflicts[telemetry::ConflictState::unknown].add(); break;
        case Kind::finished:
            if (const Record* const record = answers_.record())
                metrics.conflicts[static_cast<telemetry::ConflictState>(record->status)].add();
            break;
        case Kind::late:
            answers_.set_error(Error(ErrorKind::unavailable, "the request reached the store after its deadline"));
            break;
        default: break;
    }
}

Call::Next Call::correct() { return to_store(correction_.start(hash_.value(), store_deadline())); }

Call::Next Call::corrected() {
    Result<bool> free = correction_.take_result();
    if (!free) return correction_failed(std::move(free).error());
    const bool inside = action_.kind == Action::Kind::run_atomic;
    if (!*free) {
        BeginOutcome mismatch;
        mismatch.kind = BeginOutcome::Kind::mismatch;
        if (!inside) return begun(std::move(mismatch));
        AtomicReport report;
        report.kind = AtomicReport::Kind::found;
        report.begun = std::move(mismatch);
        return atomic_ended(std::move(report));
    }
    if (auto error = hash_.reset()) return correction_failed(*std::move(error));
    provider_key_.renew();
    return inside ? run_atomic(action_) : begin(action_);
}

/// Nothing was claimed, even if the purge may have been applied.
protocol::Event Call::correction_failed(Error error) {
    correction_.cancel();
    if (error.kind() == ErrorKind::maybe_applied)
        error = Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint());
    if (action_.kind != Action::Kind::run_atomic) return not_begun(std::move(error), false);
    AtomicReport report;
    report.error = std::move(error);
    return atomic_ended(std::move(report));
}

Call::Next Call::find(const Action& action) {
    const FindRequest request{ctx_.execution.trace_id};
    claim_pending_ = ctx_.store().awaits_write(claim_lost_);
    const Deadline deadline = to_deadline(action.until);
    if (ctx_.store().direct()) return found(ctx_.store().find(request, deadline, ctx_.now));
    return to_store(std::make_shared<StoreJob>(request, store_deadline(), shared_from_this()));
}

protocol::Event Call::found(Result<FindOutcome> outcome) {
    if (!outcome) return failed(Event::Kind::find_failed, std::move(outcome).error());
    // After the answer, a read only looks for a claim of ours. Another attempt's record need not be comparable.
    const bool compares = outcome->record && !machine_.answered();
    if (auto error = compares ? hash_.check_steps(*outcome->record) : std::nullopt)
        return failed(Event::Kind::find_failed, *std::move(error));
    if (compares && !hash_.make_comparable(outcome->record->request_hash))
        return failed(Event::Kind::find_failed,
                      Error(ErrorKind::unavailable, "this version of Nebis does not know the record's hash scheme"));
    Event event = make_event(Event::Kind::found, !ctx_.store().direct());
    event.row = view(outcome->record, outcome->now);
    if (compares && ctx_.request && !event.row.ours && hash_.differs_in_steps(*outcome->record))
        if (auto error = hash_.reset()) return failed(Event::Kind::find_failed, *std::move(error));
    // The holder of the lock is about to resume it.
    if (outcome->record && resume_.is_unfinished(*outcome->record, outcome->now))
        event.row.status = RecordStatus::processing;
    awaited_version_ = event.row.version;
    if (event.row.ours)
        count_ambiguous_write(telemetry::Resolved::applied);
    else if (ambiguous_)
        ambiguous_ = telemetry::Resolved::not_applied;  // unless it arrives late, which the next begin shows
    if (outcome->record) {
        if (event.row.ours) {
            if (!machine_.answered()) ctx_.store().begin_worked();
            quota_.settle(outcome->record->attempts == 1);
            resume_.claimed(outcome->record->attempts);
            provider_key_.claimed(outcome->record->attempts, outcome->record->attempts != 1);
            step_.claimed(outcome->record->attempts != 1);
        }
        answers_.set_record(*std::move(outcome->record), outcome->now);
    }
    return event;
}

protocol::RowView Call::view(const std::optional<Record>& record, StoreMillis now) const {
    protocol::RowView row;
    if (!record) return row;
    row.exists = true;
    row.status = record->status;
    row.version = record->version;
    row.ours = record->owner == ctx_.execution.owner;
    protocol::RowHead head;
    head.lease_expire_time = record->lease_expire_time;
    head.expire_time = record->expire_time;
    row.lease_over = protocol::lease_over(head, now);
    row.expired = is_final(record->status) && protocol::retention_over(head, now);
    // After a blocking caller has returned, only our own row matters, and it was written with our hash.
    row.fits =
        record->request_hash == hash_.value() || (!ctx_.request && record->request_hash.scheme != hash_.value().scheme);
    if (!row.fits && Correction::may_replace(*record) && correction_.allowed()) {
        row.fits = true;
        row.status = RecordStatus::fail;
    }
    row.remaining = std::max<std::int64_t>(0, record->lease_expire_time - now);
    row.unwritten = is_unwritten(*record, *ctx_.store().store());
    row.completed = is_completed(*record);
    return row;
}

/// `hooked` also stores the response before the commit and while the commit's outcome is unknown, because recovery may
/// need it.
bool Call::stores_response(const Action& action) const {
    if (action.kind == Action::Kind::note) return result_.handler_ran();
    if (action.what == Action::Finish::complete) return false;  // it has no result of this call
    const bool open = ctx_.settings().mode == Mode::hooked && action.status == RecordStatus::unknown;
    // A handler that threw has no response. Its refusal must not be replayed as a success if the coordinator commits.
    const bool returned = result_.handler_ran() && (!result_.thrown() || result_.thrown_as() == RecordStatus::success);
    return is_terminal(action.status) || (open && returned);
}

/// Performs the three kinds of `finish`, and the `note` of `hooked` mode, which updates a PROCESSING record.
Call::Next Call::finish(const Action& action) {
    using What = Action::Finish;
    if (ctx_.execution.steps && commit().has_committed() && action.status == RecordStatus::success) {
        FinishOutcome written;
        written.applied = true;
        return finished(std::move(written));
    }
    if (resume_.must_list(action.status)) return list_and_finish();
    const bool note = action.kind == Action::Kind::note;
    const config::OperationSettings& settings = ctx_.settings();
    FinishRequest request;
    request.trace_id = ctx_.execution.trace_id;
    request.version = action.version;
    request.owner = ctx_.execution.owner;
    request.status = note ? RecordStatus::processing : action.status;
    request.retention_millis = settings.retention.count();
    const char* const evidence = action.what == What::settle
                                     ? identify::evidence_of(settings.outcome_resolver.object.get())
                                     : ctx_.execution.evidence.load();
    request.outcome_ref = runner_.transaction_id();
    if (request.status == RecordStatus::unknown && result_.holds_key()) request.outcome_ref = result_.hold_mark();
    if (evidence != nullptr && request.outcome_ref.empty()) request.outcome_ref = evidence;
    // The handler has reported it, so the lack of a mark must not free the key.
    if (request.status == RecordStatus::unknown && ctx_.execution.marks_writes && !ctx_.execution.mark_decides)
        request.outcome_ref = store_mark();
    resume_.complete(request, result_.handler_ran());
    step_.complete(request);
    request.status = provider_key_.recorded_status(request.status);
    if (stores_response(action)) request.response = &result_.stored();
    if (note) {
        request.from_unknown = false;
    } else if (action.what == What::give_back) {
        request.from_marked = settings.mode == Mode::mark;
        ctx_.metrics().give_backs.add();
        NEBIS_COVER("gave a claim back");
    } else if (action.what != What::own) {
        if (action.what == What::release) request.outcome_ref = payload::unwritten_reference;
        if (action.what == What::complete) request.response = &keep_completed_response();
        request.from_unknown = true;
        request.from_processing = false;
        request.owner = answers_.record_owner();
        request.new_owner = ctx_.execution.owner;
    } else {
        base::failpoint("before-finish");
    }
    if (!note) flight_.mark_ending();
    // An `atomic` record that stays open counts as rolled back, so its last write is no loss.
    if (!note && settings.mode != Mode::atomic) {
        const auto status = request.response ? std::optional(result_.response().status) : std::nullopt;
        if (action.what == What::own) claim_.advance({OpenClaims::Stage::recording, action.status, status});
        if (action.what == What::give_back) claim_.advance({OpenClaims::Stage::unused});
    }
    const Deadline deadline = to_deadline(action.until);
    if (ctx_.store().direct()) return finished(ctx_.store().finish(request, deadline, ctx_.now));
    return to_store(std::make_shared<StoreJob>(request, store_deadline(), shared_from_this()));
}

protocol::Event Call::finished(Result<FinishOutcome> outcome) {
    if (!outcome) {
        ctx_.metrics().finish_failures.add();
        return failed(Event::Kind::finish_failed, std::move(outcome).error());
    }
    Event event = make_event(Event::Kind::finished, !ctx_.store().direct());
    event.applied = outcome->applied;
    if (action_.kind == Action::Kind::finish) claim_.close();
    if (outcome->applied) {
        // If an earlier try had been applied, this one would have found nothing to change.
        count_ambiguous_write(telemetry::Resolved::not_applied);
        if (action_.what == Action::Finish::release) ctx_.metrics().recoveries[telemetry::RecoveredTo::retry].add();
        if (action_.what == Action::Finish::complete) ctx_.metrics().recoveries[telemetry::RecoveredTo::done].add();
        if (stores_response(action_))
            ctx_.metrics().stored_bytes[telemetry::Part::response].add(result_.stored_bytes());
    } else {
        event.row = view(outcome->current, outcome->now);
        // Such a record does not show whether our transaction committed.
        if (ctx_.rules().mode == Mode::atomic && outcome->current &&
            was_created_after(*outcome->current, action_.version))
            event.row = {};
        count_ambiguous_write(!event.row.exists ? telemetry::Resolved::unresolved
                              : event.row.ours  ? telemetry::Resolved::applied
                                                : telemetry::Resolved::not_applied);
        if (outcome->current) answers_.set_record(*std::move(outcome->current), outcome->now);
    }
    // An earlier try may have been applied, and only its reply was lost.
    const protocol::RowView& row = event.row;
    const bool written = event.applied || (row.ours && row.version == action_.version && row.status == action_.status);
    if (written && action_.kind == Action::Kind::finish && action_.what == Action::Finish::own) {
        base::failpoint("after-finish");
        flight_.set_recorded(action_.status);
    }
    if (ctx_.settings().mode == Mode::hooked && written && action_.kind == Action::Kind::finish &&
        action_.status == RecordStatus::success) {
        const bool settled = action_.what == Action::Finish::settle && answers_.record();
        report_recorded(ctx_.settings().transaction_hooks.object.get(),
                        settled ? answers_.record()->outcome_ref : runner_.transaction_id());
    }
    // Duplicates do not wait for the remaining clean-up.
    if (machine_.answered()) flight_.complete_after_answer(machine_.version());
    return event;
}

/// Extends the UNKNOWN record's lease, so that only one call at a time asks the resolver.
Call::Next Call::reserve(const Action& action) {
    RenewRequest request;
    request.trace_id = ctx_.execution.trace_id;
    request.version = action.version;
    request.owner = answers_.record_owner();
    request.lease_millis = ctx_.settings().lease.count();
    request.ask = true;
    const Deadline deadline = to_deadline(action.until);
    if (ctx_.store().direct()) return reserved(ctx_.store().renew(request, deadline, ctx_.now));
    return to_store(std::make_shared<StoreJob>(request, store_deadline(), shared_from_this()));
}

protocol::Event Call::reserved(Result<RenewOutcome> outcome) {
    if (!outcome) return failed(Event::Kind::reserved, std::move(outcome).error());
    Event event = make_event(Event::Kind::reserved, !ctx_.store().direct());
    event.ok = outcome->kind == RenewOutcome::Kind::renewed;
    return event;
}

void Call::count_ambiguous_write(telemetry::Resolved how) {
    if (!ambiguous_) return;
    ambiguous_.reset();
    ctx_.store().reporter().metrics().ambiguous[how].add();
}

}  // namespace nebis::runtime
