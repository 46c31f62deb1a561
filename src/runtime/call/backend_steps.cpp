// SPDX-License-Identifier: Apache-2.0
#include "base/coverage_point.hpp"
#include "base/failpoint.hpp"
#include "base/futex.hpp"
#include "base/process_pause.hpp"
#include "base/this_thread.hpp"
#include "nebis/split.hpp"
#include "protocol/record_rules.hpp"
#include "runtime/call/call.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds longest_leave{5'000};

Deadline deadline_of(protocol::Millis until) { return Deadline(milliseconds(until)); }

bool is_question(protocol::Action::Kind kind) {
    using Kind = protocol::Action::Kind;
    return kind == Kind::enter || kind == Kind::begin || kind == Kind::find || kind == Kind::run_atomic ||
           kind == Kind::note || kind == Kind::finish || kind == Kind::reserve;
}

bool is_answer(protocol::Event::Kind kind) {
    using Kind = protocol::Event::Kind;
    return kind == Kind::entered || kind == Kind::begun || kind == Kind::found || kind == Kind::atomic_ended ||
           kind == Kind::finished || kind == Kind::reserved;
}

}  // namespace

protocol::Event Call::event(Event::Kind kind, bool passed) {
    if (passed) now_ = Clock::now();
    if (is_answer(kind)) asked_ = sent_;
    Event event;
    event.kind = kind;
    event.now = millis_of(now_);
    return event;
}

/// A wait for time or another attempt is over.
protocol::Event Call::waited() {
    const Clock::time_point since = now_;
    Event event = this->event(Event::Kind::timer);
    if (!waits_for_change_.load(std::memory_order_acquire)) return event;
    operation_->metrics.waiting.sub();
    not_ours_ += now_ - since;
    return event;
}

/// Whoever waited for another attempt begins anew, and so does its budget.
void Call::note_time(Event& event) {
    const bool waited = event.kind == Event::Kind::timer && waits_for_change_.load(std::memory_order_relaxed);
    if (event.kind == Event::Kind::start || waited) budget_.start(event.now);
    budget_.resume(event.now);
    event.spent = budget_.spent(event.now);
}

void Call::bound(Action& action) {
    const protocol::Millis now = millis_of(now_);
    switch (action.kind) {
        case Action::Kind::run:
        case Action::Kind::run_atomic:
        case Action::Kind::hook_before:
        case Action::Kind::hook_commit:
        case Action::Kind::hook_rollback:
        case Action::Kind::ask: return budget_.pause(now);
        case Action::Kind::wait: return;
        default: break;
    }
    if (machine_.answered()) return;  // what goes on behind the answer keeps nobody waiting
    action.until = budget_.step(now, action.until, handler_ran_ && action.kind == Action::Kind::finish);
}

/// The machine sees kinds of trouble; the words are kept for the caller.
protocol::Event Call::failed(Event::Kind kind, Error error) {
    Event event = this->event(kind);
    event.ambiguous = error.kind() == ErrorKind::maybe_applied;
    const bool write = kind == Event::Kind::begin_failed || kind == Event::Kind::finish_failed;
    // A note that was lost isn't read back: the transaction is taken back instead.
    if (event.ambiguous && write && action_.kind != Action::Kind::note) ambiguous_ = telemetry::Resolved::unresolved;
    error_ = std::move(error);
    store_failed_ = store_failed_ || write || kind == Event::Kind::find_failed || kind == Event::Kind::reserved;
    // Surely not written: its attempt goes on, and those who don't wait for it may know.
    const bool own_end = action_.kind == Action::Kind::finish && action_.what == Action::Finish::own;
    if (kind == Event::Kind::finish_failed && own_end && !ambiguous_) {
        ending_.store(false, std::memory_order_release);
        if (surely_runs()) mark_running();
    }
    return event;
}

void Call::take_up(Action& action) {
    bound(action);
    action_ = action;
    if (is_question(action.kind)) sent_ = now_;
}

std::optional<protocol::Event> Call::perform(Action action) {
    take_up(action);
    switch (action.kind) {
        case Action::Kind::none: return std::nullopt;
        case Action::Kind::enter: return enter(action);
        case Action::Kind::begin: return begin(action);
        case Action::Kind::find: return find(action);
        case Action::Kind::run: return run_handler(action);
        case Action::Kind::run_atomic: return run_atomic(action);
        case Action::Kind::hook_before:
        case Action::Kind::hook_commit:
        case Action::Kind::hook_rollback: return hook(action);
        case Action::Kind::note:
        case Action::Kind::finish: return finish(action);
        case Action::Kind::reserve: return reserve(action);
        case Action::Kind::ask: return ask(action);
        case Action::Kind::wait: return wait(action);
        case Action::Kind::leave: return leave(action);
        case Action::Kind::answer: return answer(action);
        case Action::Kind::done: finish_call(); return std::nullopt;
    }
    return std::nullopt;
}

/// Work on its way to an executor. One that drops it unrun, at its end perhaps, must not leave a caller without an
/// answer and a record without an end.
struct Call::Posted {
    Posted(std::shared_ptr<Call> of, Event::Kind how, std::function<Next()> what)
        : call(std::move(of)), ended(how), work(std::move(what)) {}
    ~Posted() {
        if (!call) return;
        NEBIS_COVER("an executor dropped a task");
        call->go_on([this] { return Next(call->never_run(ended)); });
    }
    void run() {
        const auto self = std::exchange(call, nullptr);
        self->go_on(work);
    }

    std::shared_ptr<Call> call;
    const Event::Kind ended;
    const std::function<Next()> work;
};

/// Handlers and extension points, which may block: on the caller's thread, or on its executor. What that one would run
/// at once on this thread needs no task.
std::optional<protocol::Event> Call::elsewhere(Event::Kind ended, std::function<Next()> work) {
    if (blocking() || options_.executor == &inline_executor()) return work();
    auto task = std::make_shared<Posted>(shared_from_this(), ended, std::move(work));
    const DrainLatch::Hold hold(services_->drain);  // the call may end before `post` returns
    try {
        options_.executor->post([task] { task->run(); });
    } catch (...) {
        if (base::thread_is_ending()) throw;  // it ran here, and the handler ended this thread
        if (std::exchange(task->call, nullptr)) return never_run(ended);
    }
    return std::nullopt;
}

protocol::Event Call::never_run(Event::Kind ended) {
    handler_ran_ = ended == Event::Kind::hooked && handler_ran_;
    Event event = not_started(ended, "the executor took no more work");
    event.report = AtomicReport::Kind::rolled_back;
    event.resolution = Resolution::Kind::dont_know;
    return event;
}

/// How a write ended whose reply was lost.
void Call::resolved(telemetry::Resolved how) {
    if (!ambiguous_) return;
    ambiguous_.reset();
    home_->store->reporter().metrics().ambiguous[how].add();
}

// ---- the gate

std::optional<protocol::Event> Call::enter(const Action& action) {
    const EnterRequest request{execution_.trace_id, execution_.owner, hash_, operation_->settings.lease.count(),
                               execution_.key};
    GateClient& gate = *operation_->gate;
    if (gate.direct()) return entered(gate.enter(request, deadline_of(action.until)));
    auto job = std::make_shared<GateJob>(request, deadline_of(action.until), shared_from_this());
    if (blocking()) return enter_blocking(job);
    job->sink = shared_from_this();
    gate.submit(job);
    return std::nullopt;
}

protocol::Event Call::entered(Result<EnterOutcome> outcome) {
    if (!outcome) {
        operation_->metrics.fail_open.add(operation_->rules.fail_open ? 1 : 0);
        return failed(Event::Kind::enter_failed, std::move(outcome).error());
    }
    auto& counters = services_->telemetry->metrics.instance().gate_cache;
    Event event = this->event(Event::Kind::entered, !operation_->gate->direct());
    event.enter = outcome->kind;
    event.remaining = outcome->remaining_millis;
    if (outcome->kind != EnterOutcome::Kind::granted) key_is(false);
    if (outcome->kind != EnterOutcome::Kind::finished) {
        counters[outcome->unreadable_result ? telemetry::CacheResult::unreadable : telemetry::CacheResult::miss].add();
        return event;
    }
    // A mix-up of connections, or another request under the same key, must never replay: then the gate has said
    // nothing.
    if (!outcome->result || outcome->result->trace_id != execution_.trace_id ||
        outcome->result->request_hash != hash_ || !is_terminal(outcome->result->status)) {
        NEBIS_COVER("the gate's result was somebody else's");
        counters[telemetry::CacheResult::other_request].add();
        return failed(Event::Kind::enter_failed,
                      Error(ErrorKind::maybe_applied, "the gate gave a result of another request"));
    }
    counters[telemetry::CacheResult::hit].add();
    cached_ = std::make_shared<const CachedResult>(*std::move(outcome->result));
    return event;
}

/// Not waited for. The result goes along only if it is worth a round trip: a gate in this very process keeps none.
std::optional<protocol::Event> Call::leave(const Action& action) {
    GateClient& gate = *operation_->gate;
    LeaveRequest request{execution_.trace_id, execution_.owner, nullptr, 0, execution_.key};
    // Nobody waits for it, so it may take its time on a slow day: a lock that is left standing keeps its key for a
    // lease.
    const Deadline deadline = now_ + std::min(operation_->settings.lease, longest_leave);
    if (gate.direct()) {
        if (const auto left = gate.leave(request, deadline); !left || !*left)
            NEBIS_COVER("the lock wasn't ours any more");
        return event(Event::Kind::proceed, false);
    }
    std::shared_ptr<const void> keeps = shared_from_this();
    if (action.keep && cached_ && cache_ttl_.count() > 0) {
        request.result = cached_.get();
        request.result_ttl_millis = cache_ttl_.count();
    }
    gate.submit(std::make_shared<GateJob>(request, deadline, std::move(keeps)));
    return event(Event::Kind::proceed, false);
}

// ---- the store

std::optional<protocol::Event> Call::to_store(const std::shared_ptr<StoreJob>& job) {
    if (!blocking()) {
        job->sink = shared_from_this();
        home_->store->submit(job);
        return std::nullopt;
    }
    if (auto lost = home_->store->run(job)) return lost_job(*std::move(lost));
    return from_store(*job);
}

std::optional<protocol::Event> Call::from_store(StoreJob& job) {
    switch (job.kind()) {
        case StoreJob::begins: return begun(std::move(std::get<Result<BeginOutcome>>(job.out)));
        case StoreJob::finishes: return finished(std::move(std::get<Result<FinishOutcome>>(job.out)));
        case StoreJob::renews: return reserved(std::move(std::get<Result<RenewOutcome>>(job.out)));
        case StoreJob::finds: return found(std::move(std::get<Result<FindOutcome>>(job.out)));
        default: return corrected();
    }
}

/// No result: refused at once, never reached, or no reply in time.
protocol::Event Call::lost_job(Error error) {
    if (correction_) return correction_failed(std::move(error));
    // The driver may hold views of our parts for as long as it is stuck: from now on they are copied, never moved from.
    if (error.kind() == ErrorKind::maybe_applied) lent_ = true;
    switch (action_.kind) {
        case Action::Kind::enter: return entered(std::move(error));
        case Action::Kind::begin: {
            const bool away = error.code() == store_away;
            return not_begun(std::move(error), away);
        }
        case Action::Kind::find: return failed(Event::Kind::find_failed, std::move(error));
        case Action::Kind::reserve: return failed(Event::Kind::reserved, std::move(error));
        default: operation_->metrics.finish_failures.add(); return failed(Event::Kind::finish_failed, std::move(error));
    }
}

/// `on-store-failure: allow` is for a store that is away. Nobody runs without a record because it says "not now" or
/// answers with damage, because others were before him in our own queue, or because this process slept.
protocol::Event Call::not_begun(Error error, bool store_is_away) {
    Event event = failed(Event::Kind::begin_failed, std::move(error));
    // After a mismatch the key is known to be taken.
    event.answered = !store_is_away || corrections_ > 0 || base::process_was_paused(now_, deadline_of(action_.until));
    return event;
}

BeginRequest Call::begin_request(const Action& action) {
    const config::OperationSettings& settings = operation_->settings;
    const bool grace = home_->store->in_grace(settings.lease, now_);
    BeginRequest request;
    request.trace_id = execution_.trace_id;
    request.operation = *operation_->name;
    request.owner = execution_.owner;
    request.request_hash = hash_;
    request.status = settings.mode == Mode::mark ? RecordStatus::marked : RecordStatus::processing;
    request.lease_millis = settings.lease.count();
    request.retention_millis = settings.retention.count();
    request.unknown_retention_millis = settings.unknown_retention ? settings.unknown_retention->count() : 0;
    request.take_over_lease = action.take_over_lease && !grace;
    request.take_over_unknown = action.take_over_unknown;
    request.lapse = action.lapse && !grace;
    request.not_after = home_->store->clock().at(deadline_of(action.until));
    request.instance = services_->instance;
    if (settings.store_request && snapshot_.empty()) snapshot_ = request_ ? redacted(*request_) : std::string();
    request.request_snapshot = snapshot_;
    return request;
}

std::optional<protocol::Event> Call::begin(const Action& action) {
    const BeginRequest request = begin_request(action);
    const Deadline deadline = deadline_of(action.until);
    base::failpoint("before-begin");
    if (home_->store->direct()) return begun(home_->store->begin(request, deadline, now_));
    return to_store(std::make_shared<StoreJob>(request, deadline, shared_from_this()));
}

std::optional<protocol::Event> Call::begun(Result<BeginOutcome> outcome) {
    if (!outcome) {
        const ErrorKind kind = outcome.error().kind();
        if (outcome.error().code() == shard_moved)
            if (const Shard* const now = operation_->shards.moved(execution_.trace_id, *home_)) {
                NEBIS_COVER("followed a key to the shard it moved to");
                home_ = now;
                return begin(action_);
            }
        home_->store->begin_failed(outcome.error());
        return not_begun(std::move(outcome).error(),
                         kind == ErrorKind::unavailable || kind == ErrorKind::maybe_applied);
    }
    if (outcome->kind == BeginOutcome::Kind::other_scheme) {
        if (auto error = hash_as(*outcome)) return not_begun(*std::move(error), false);
        return begin(action_);
    }
    if (in_time_after_all(*outcome) || try_other_noise(*outcome)) return begin(action_);
    // With `claim: inside` a begin only finds out what became of an ambiguous commit.
    if (!operation_->rules.claim_inside && may_correct(*outcome)) return correct();
    if (outcome->kind == BeginOutcome::Kind::acquired) home_->store->begin_worked();
    Event event = this->event(Event::Kind::begun, !home_->store->direct());
    event.begin = outcome->kind;
    event.version = outcome->version;
    event.remaining = outcome->remaining_millis;
    learn(event, *outcome);
    // An `atomic` commit with its claim inside is looked for with a begin; else it is the begin itself that was sent
    // again.
    const bool applied = event.ours && (!operation_->rules.claim_inside || event.begin == BeginOutcome::Kind::finished);
    if (event.begin != BeginOutcome::Kind::late)
        resolved(applied ? telemetry::Resolved::applied : telemetry::Resolved::not_applied);
    return event;
}

/// "Late" by a clock that was set since we last heard it, or that is another server's. Now its time is known, and the
/// caller's isn't over: no reason to send anybody away.
bool Call::in_time_after_all(const BeginOutcome& outcome) {
    if (outcome.kind != BeginOutcome::Kind::late || begun_late_ || Clock::now() >= deadline_of(action_.until))
        return false;
    NEBIS_COVER("began again by the store's new time");
    return begun_late_ = true;
}

/// What a begin says, whether the store or a transaction runner sent it.
void Call::learn(Event& event, BeginOutcome& outcome) {
    auto& metrics = operation_->metrics;
    using Kind = BeginOutcome::Kind;
    event.ours = outcome.kind == Kind::in_progress && outcome.owner == execution_.owner;
    other_version_ = outcome.version;
    if (outcome.record) {
        event.row = view(outcome.record, outcome.now);
        event.ours = event.row.ours;
        if (event.version == 0) event.version = outcome.record->version;
        record_ = std::move(outcome.record);
        record_seen_ = outcome.now;
    }
    if (outcome.kind == Kind::acquired)
        key_is(outcome.attempts == 1);
    else if (outcome.kind != Kind::late)
        key_is(event.ours);  // ours already: our own insert, whose reply was lost
    switch (outcome.kind) {
        case Kind::acquired:
            execution_.attempt.store(outcome.attempts, std::memory_order_release);
            metrics.inserts.add();
            if (!snapshot_.empty()) metrics.stored_bytes[telemetry::Part::request].add(snapshot_.size());
            if (outcome.took_over) {
                NEBIS_COVER("took over an attempt that had not finished");
                metrics.takeovers.add();
                metrics.recoveries[telemetry::RecoveredTo::retry].add();
                // It was UNKNOWN, and nothing but the end of `unknown-retention` allowed this begin to have it.
                if (!action_.take_over_unknown) met_forgotten(outcome);
            } else if (outcome.attempts > 1) {
                metrics.conflicts[telemetry::ConflictState::fail].add();
            } else if (outcome.counts_as_new) {
                metrics.conflicts[telemetry::ConflictState::expired].add();
            }
            break;
        case Kind::in_progress: metrics.conflicts[telemetry::ConflictState::processing].add(); break;
        case Kind::unknown: metrics.conflicts[telemetry::ConflictState::unknown].add(); break;
        case Kind::finished:
            if (record_) metrics.conflicts[static_cast<telemetry::ConflictState>(record_->status)].add();
            break;
        case Kind::late: error_ = Error(ErrorKind::unavailable, "the store got this begin after its time"); break;
        default: break;
    }
}

/// The row was written under another hash scheme: from now on the request is compared under that one.
std::optional<Error> Call::hash_as(const BeginOutcome& outcome) {
    NEBIS_COVER("hashed again under the row's scheme");
    if (!request_ || rehashed_++ > 0) return Error(ErrorKind::unavailable, "the record's hash scheme keeps changing");
    auto hash =
        operation_->identifier.hash_like(*request_, outcome.record ? outcome.record->request_hash : RequestHash{});
    if (!hash) return std::move(hash).error();
    hash_ = *hash;
    return std::nullopt;
}

std::optional<protocol::Event> Call::find(const Action& action) {
    const FindRequest request{execution_.trace_id};
    const Deadline deadline = deadline_of(action.until);
    if (home_->store->direct()) return found(home_->store->find(request, deadline, now_));
    return to_store(std::make_shared<StoreJob>(request, deadline, shared_from_this()));
}

protocol::Event Call::found(Result<FindOutcome> outcome) {
    if (!outcome) return failed(Event::Kind::find_failed, std::move(outcome).error());
    if (outcome->record && !same_scheme(outcome->record->request_hash))
        return failed(Event::Kind::find_failed,
                      Error(ErrorKind::unavailable, "the record's hash scheme isn't known to this version"));
    Event event = this->event(Event::Kind::found, !home_->store->direct());
    event.row = view(outcome->record, outcome->now);
    other_version_ = event.row.version;
    if (event.row.ours)
        resolved(telemetry::Resolved::applied);
    else if (ambiguous_)
        ambiguous_ = telemetry::Resolved::not_applied;  // unless it comes late: the next begin tells
    if (outcome->record) {
        if (event.row.ours) key_is(outcome->record->attempts == 1);
        record_ = std::move(outcome->record);
        record_seen_ = outcome->now;
    }
    return event;
}

/// Our hash under the scheme of a stored one. False: that scheme isn't known here; then nothing is said about a
/// mismatch.
bool Call::same_scheme(const RequestHash& stored) {
    if (!request_ || stored == hash_) return true;
    if (stored.scheme == hash_.scheme && !operation_->identifier.has_other_noise()) return true;
    auto hash = operation_->identifier.hash_like(*request_, stored);
    if (!hash) return false;
    hash_ = *hash;
    return true;
}

protocol::RowView Call::view(const std::optional<Record>& record, StoreMillis now) const {
    protocol::RowView row;
    if (!record) return row;
    row.exists = true;
    row.status = record->status;
    row.version = record->version;
    row.ours = record->owner == execution_.owner;
    protocol::RowHead head;
    head.lease_expire_time = record->lease_expire_time;
    head.expire_time = record->expire_time;
    row.lease_over = protocol::lease_over(head, now);
    row.expired = is_final(record->status) && protocol::retention_over(head, now);
    // Once a blocking caller has left, only our own row matters, and it was written with our hash.
    row.fits = record->request_hash == hash_ || (!request_ && record->request_hash.scheme != hash_.scheme);
    if (!row.fits && record->status == RecordStatus::fail) row.fits = allows_correction();
    row.remaining = std::max<std::int64_t>(0, record->lease_expire_time - now);
    return row;
}

/// `hooked` keeps the response before its commit, and while the commit's fate is open: recovery may need it.
bool Call::keeps_answer(const Action& action) const {
    if (action.kind == Action::Kind::note) return handler_ran_;
    const bool open = operation_->settings.mode == Mode::hooked && action.status == RecordStatus::unknown;
    return is_terminal(action.status) || (open && handler_ran_);
}

/// `finish` in its three meanings, and `note`: hooked mode's writing of PROCESSING over PROCESSING.
std::optional<protocol::Event> Call::finish(const Action& action) {
    using What = Action::Finish;
    const bool note = action.kind == Action::Kind::note;
    const config::OperationSettings& settings = operation_->settings;
    FinishRequest request;
    request.trace_id = execution_.trace_id;
    request.version = action.version;
    request.owner = execution_.owner;
    request.status = note ? RecordStatus::processing : action.status;
    request.retention_millis = settings.retention.count();
    request.outcome_ref = transaction_;
    if (keeps_answer(action)) request.response = kept_response();
    if (note) {
        request.from_unknown = false;
    } else if (action.what == What::give_back) {
        request.from_marked = settings.mode == Mode::mark;
        operation_->metrics.give_backs.add();
        NEBIS_COVER("gave a claim back");
    } else if (action.what == What::settle) {
        request.from_processing = false;
        request.owner = record_ ? record_->owner : Owner{};
        request.new_owner = execution_.owner;
    } else {
        base::failpoint("before-finish");
    }
    if (!note) ending_.store(true, std::memory_order_release);
    const Deadline deadline = deadline_of(action.until);
    if (home_->store->direct()) return finished(home_->store->finish(request, deadline, now_));
    return to_store(std::make_shared<StoreJob>(request, deadline, shared_from_this()));
}

protocol::Event Call::finished(Result<FinishOutcome> outcome) {
    if (!outcome) {
        operation_->metrics.finish_failures.add();
        return failed(Event::Kind::finish_failed, std::move(outcome).error());
    }
    Event event = this->event(Event::Kind::finished, !home_->store->direct());
    event.applied = outcome->applied;
    if (outcome->applied) {
        resolved(telemetry::Resolved::not_applied);  // else this one had found nothing to change
        if (keeps_answer(action_)) operation_->metrics.stored_bytes[telemetry::Part::response].add(answer_bytes_);
    } else {
        event.row = view(outcome->current, outcome->now);
        resolved(!event.row.exists ? telemetry::Resolved::unresolved
                 : event.row.ours  ? telemetry::Resolved::applied
                                   : telemetry::Resolved::not_applied);
        if (outcome->current) {
            record_ = std::move(outcome->current);
            record_seen_ = outcome->now;
        }
    }
    // An earlier try may have been applied, and only its reply was lost.
    const protocol::RowView& row = event.row;
    const bool written = event.applied || (row.ours && row.version == action_.version && row.status == action_.status);
    if (written && action_.kind == Action::Kind::finish && action_.what == Action::Finish::own) {
        base::failpoint("after-finish");
        recorded_ = action_.status;
    }
    // What else is to be tidied up keeps no duplicate waiting.
    if (machine_.answered()) land_late();
    return event;
}

/// One asker at a time: it extends the UNKNOWN row's lease before it asks.
std::optional<protocol::Event> Call::reserve(const Action& action) {
    RenewRequest request;
    request.trace_id = execution_.trace_id;
    request.version = action.version;
    request.owner = record_ ? record_->owner : Owner{};
    request.lease_millis = operation_->settings.lease.count();
    request.ask = true;
    const Deadline deadline = deadline_of(action.until);
    if (home_->store->direct()) return reserved(home_->store->renew(request, deadline, now_));
    return to_store(std::make_shared<StoreJob>(request, deadline, shared_from_this()));
}

protocol::Event Call::reserved(Result<RenewOutcome> outcome) {
    if (!outcome) return failed(Event::Kind::reserved, std::move(outcome).error());
    Event event = this->event(Event::Kind::reserved, !home_->store->direct());
    event.ok = outcome->kind == RenewOutcome::Kind::renewed;
    return event;
}

// ---- waiting

/// A wait is open while `signal_` holds its ticket. Time, a change of the store, the leader or the caller may end it;
/// whoever closes it goes on.
std::uint32_t Call::open_wait() {
    const std::uint32_t ticket = (signal_.load(std::memory_order_relaxed) | 1U) + 2U;
    signal_.store(ticket, std::memory_order_release);
    return ticket;
}

bool Call::close_wait(std::uint32_t ticket) {
    return (ticket & 1U) != 0 && signal_.compare_exchange_strong(ticket, ticket + 1, std::memory_order_acq_rel);
}

void Call::drop_timer() {
    base::TimerQueue::Id timer;
    std::optional<RemoteWaiters::Ticket> watched;
    {
        const std::lock_guard lock(wait_mutex_);
        timer = std::exchange(timer_, {});
        watched = std::exchange(watching_, std::nullopt);
    }
    if (timer.number != 0) services_->timers.cancel(timer);
    if (watched) home_->changes->remove(*watched);
}

std::optional<protocol::Event> Call::wait(const Action& action) {
    const Deadline until = deadline_of(action.until);
    // Only a waiting duplicate is interested in the store's changes; the pauses between tries just pass.
    const bool for_change = machine_.state_name() == "waiting";
    waits_for_change_.store(for_change, std::memory_order_release);
    if (for_change) end_turn();
    const std::uint32_t ticket = open_wait();
    const bool blocks = blocking();
    {
        const std::lock_guard lock(wait_mutex_);
        // Once its ticket is closed, a blocking call goes on at once and may change under the eyes of whoever woke it.
        auto wake = [weak = weak_from_this(), ticket, blocks] {
            const auto self = weak.lock();
            if (!self) return;
            if (!blocks) return self->woken(ticket);
            if (self->close_wait(ticket)) base::futex_wake(self->signal_);
        };
        if (for_change) {
            operation_->metrics.waiting.add();
            watching_ = home_->changes->add(execution_.trace_id, other_version_, wake);
        }
        if (!blocks) {
            // The timer keeps the call alive while nothing else does.
            timer_ = services_->timers.at(until, [self = shared_from_this(), ticket] { self->woken(ticket); });
            // The caller may have left before there was a wait to end. A pause between tries isn't his: it just passes.
            if (for_change && gone_.load(std::memory_order_acquire))
                services_->timers.at(Clock::now(), [self = shared_from_this(), ticket] { self->woken(ticket); });
        }
    }
    if (!blocks) return std::nullopt;
    while (signal_.load(std::memory_order_acquire) == ticket && Clock::now() < until)
        base::futex_wait(signal_, ticket, until);
    close_wait(ticket);
    drop_timer();
    return waited();
}

/// A call that doesn't block: whoever closes the ticket drives on.
void Call::woken(std::uint32_t ticket) {
    if (!close_wait(ticket)) return;
    drop_timer();
    drive(waited());
}

}  // namespace nebis::runtime
