// SPDX-License-Identifier: Apache-2.0
// The actions of a Call that run the application's code: which thread runs it, and which event its result becomes.
#include "base/coverage_point.hpp"
#include "base/exception_info.hpp"
#include "base/failpoint.hpp"
#include "base/this_thread.hpp"
#include "nebis/split.hpp"
#include "runtime/call/call.hpp"
#include "runtime/call/completion_state.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

using Overflow = AttemptResult::Overflow;

/// A task may wait in its executor for longer than the lease. The handler must not start then.
bool came_too_late(ExecutionState& state) { return !state.holds_lease(); }

/// True for "postgres-pool" and the like: no connection was free for an `atomic` handler.
bool pool_was_full(const std::optional<Error>& error) { return error && error->code().ends_with("-pool"); }

}  // namespace

/// Work that was posted to an executor. If the executor drops it, for example at shutdown, the caller still gets an
/// answer and the record is still finished.
struct Call::PostedTask {
    PostedTask(std::shared_ptr<Call> of, Event::Kind kind, std::function<Next()> what)
        : call(std::move(of)), ends_with(kind), work(std::move(what)) {}
    ~PostedTask() {
        if (!call) return;
        NEBIS_COVER("an executor dropped a task");
        call->resume([this] { return Next(call->task_dropped(ends_with)); });
    }
    void run() {
        const auto self = std::exchange(call, nullptr);
        self->resume(work);
    }

    std::shared_ptr<Call> call;
    const Event::Kind ends_with;
    const std::function<Next()> work;
};

/// Runs work that may block, on the caller's thread or executor. The inline executor needs no task.
Call::Next Call::dispatch(Event::Kind ends_with, std::function<Next()> work) {
    const bool extension = ends_with == Event::Kind::hooked || ends_with == Event::Kind::resolved;
    Executor* executor = extension && options_.extensions ? options_.extensions : options_.executor;
    if (blocking() || executor == &inline_executor()) return work();
    if (extension || !runner_.handler().later()) executor = &executor->for_blocking_work();
    auto task = std::make_shared<PostedTask>(shared_from_this(), ends_with, std::move(work));
    const DrainLatch::Hold hold(ctx_.engine->drain);  // the call may end before `post` returns
    try {
        executor->post([task] { task->run(); });
    } catch (...) {
        if (base::thread_is_ending()) throw;  // the task ran here, and the handler ended this thread
        if (std::exchange(task->call, nullptr)) return task_dropped(ends_with);
    }
    return std::nullopt;
}

protocol::Event Call::task_dropped(Event::Kind ends_with) {
    if (ends_with != Event::Kind::hooked) result_.set_handler_ran(false);
    Event event = not_started(ends_with, "the executor rejected or dropped the task");
    event.report = AtomicReport::Kind::rolled_back;
    event.resolution = Resolution::Kind::dont_know;
    return event;
}

protocol::Event Call::not_started(Event::Kind kind, const char* reason) {
    Event event = failed(kind, Error(ErrorKind::overloaded, reason));
    event.not_started = true;
    return event;
}

Call::Next Call::refuse_late_start(Event::Kind kind) {
    auto reason = step_.reason_not_to_start();
    // Little of the drain time may be left, and a handler that is cut off would need an operator.
    if (waited_for_slow_store_ && ctx_.engine->drain.closed() && !step_.is_step())
        reason = Error(ErrorKind::unavailable, "the engine is shutting down");
    return reason ? Next(refuse_start(kind, *std::move(reason))) : std::nullopt;
}

protocol::Event Call::refuse_start(Event::Kind kind, Error reason) {
    Event event = failed(kind, std::move(reason));
    event.not_started = true;
    event.report = AtomicReport::Kind::rolled_back;
    return event;
}

void Call::start_attempt(const Action& action) {
    if (!runner_.start_attempt(action)) return;
    if (action.unprotected || ctx_.settings().mode == Mode::mark) claim_.close();
    claim_.advance({OpenClaims::Stage::running});
    // With `claim: inside` there is no lease, and only the insert in the transaction shows whether the handler runs.
    if (action.unprotected || ctx_.rules().claim_inside) return;
    if (ctx_.settings().mode != Mode::mark) runner_.hold_lease(machine_.lease_end(), execution_state());
    flight_.mark_running();
}

// ---- plain handlers

Call::Next Call::run_handler(const Action& action) {
    start_attempt(action);
    if (must_prepare_steps_) return prepare_steps();
    if (HostRunner* const host = host_runner()) return run_hosted(*host);
    const bool later = runner_.handler().later() && !runner_.handler().runner();
    return dispatch(Event::Kind::handled, [this, later]() -> Next {
        if (!blocking() && came_too_late(ctx_.execution))
            return not_started(Event::Kind::handled, "the lease expired before the executor started the handler");
        if (Next refused = refuse_late_start(Event::Kind::handled)) return refused;
        return later ? call_async_handler() : call_handler();
    });
}

Call::Next Call::call_handler() {
    if (runner_.handler().runner())
        return ctx_.execution.steps ? run_transaction_with_steps() : Next(run_unprotected_transaction());
    end_turn();
    Execution execution(execution_state());
    return handler_ended(guard_thread_exit([&] { return runner_.run_blocking(execution); }));
}

/// The handler ended its own thread with pthread_exit or a cancellation. The unwinding cannot be stopped, so the rest
/// of the call runs during it: the record is finished, the lock released and the duplicates notified.
void Call::thread_exiting() {
    NEBIS_COVER("a handler ended its thread");
    constexpr const char* what = "the handler ended its thread";
    // A transaction whose body does not return is never committed.
    const auto failure = runner_.handler().runner()
                             ? std::make_exception_ptr(base::Own<NotExecuted>(what))
                             : std::make_exception_ptr(base::Own<OutcomeUnknown>(what, OutcomeUnknown::Until::decided));
    if (action_.kind != Action::Kind::run_atomic) return drive(handler_ended({std::nullopt, failure}));
    AtomicReport report;
    report.kind = AtomicReport::Kind::rolled_back;
    report.failure = failure;
    drive(atomic_ended(std::move(report)));
}

/// Calls a handler that answers through its Completion. A blocking caller sleeps until then.
Call::Next Call::call_async_handler() {
    auto state = std::make_shared<CompletionState>(shared_from_this());
    end_turn();
    runner_.mark_started(Clock::now());
    const bool blocks = blocking();
    const Waiter::Ticket ticket = blocks ? waiter_.open() : 0;
    const auto await_completion = [&] {
        while (waiter_.is_open(ticket) && !ctx_.engine->inherited())
            waiter_.sleep(ticket, Clock::now() + std::chrono::hours(1));
        return handler_ended(HandlerExit(std::move(completion_)));
    };
    try {
        runner_.throw_if_interrupted(CallStage::start);
        runner_.handler().later()(*ctx_.request, Execution(execution_state()), Completion(state));
    } catch (...) {
        if (base::thread_is_ending()) {
            state.reset();  // another thread may hold a copy and answer; otherwise this ends the attempt
            if (blocks) drive(await_completion());
            throw;
        }
        state->end(std::nullopt, std::current_exception());
    }
    state.reset();
    if (!blocks) return std::nullopt;
    return await_completion();
}

void Call::completed(HandlerExit exit) {
    if (!blocking() && is_never_started(exit.failure))
        return resume([this] {
            result_.set_handler_ran(false);
            return Next(not_started(Event::Kind::handled, "the call was cancelled before its handler started"));
        });
    if (!blocking()) return resume([&] { return Next(handler_ended(HandlerExit(std::move(exit)))); });
    completion_ = std::move(exit);
    waiter_.close(waiter_.current());
    waiter_.wake();
}

protocol::Event Call::handler_ended(HandlerExit&& exit) {
    Event event = make_event(Event::Kind::handled);
    if (ctx_.engine->inherited()) return event;  // the next step ends the call
    event.result = runner_.accept(std::move(exit));
    if (result_.too_large()) event.now = millis_of(ctx_.now = Clock::now());  // writing a spill file takes time
    return event;
}

// ---- atomic

Call::Next Call::run_atomic(const Action& action) {
    start_attempt(action);
    if (must_prepare_steps_) return prepare_steps();
    if (HostRunner* const host = host_runner()) return run_hosted(*host);
    return dispatch(Event::Kind::atomic_ended, [this]() -> Next {
        if (Next refused = refuse_late_start(Event::Kind::atomic_ended)) return refused;
        AtomicReport report = transact(action_);
        if (report.error && report.error->code() == shard_moved && !result_.handler_ran())
            if (const Shard* const moved = ctx_.operation->shards.moved(ctx_.execution.trace_id, *ctx_.shard)) {
                NEBIS_COVER("followed a key to the shard it moved to, with its transaction");
                ctx_.shard = moved;
                report = transact(action_);
            }
        if (report.begun && report.begun->kind == BeginOutcome::Kind::late) {
            ctx_.store().clock().heard(report.begun->now, runner_.started(), Clock::now());
            if (retry_late_begin(*report.begun)) report = transact(action_);
        }
        while (report.begun && report.begun->kind == BeginOutcome::Kind::other_scheme) {
            if (auto error = hash_.adopt_scheme(*report.begun)) {
                report = {};
                report.error = std::move(error);
            } else {
                report = transact(action_);
            }
        }
        if (report.begun && hash_.try_other_noise(*report.begun)) report = transact(action_);
        if (ctx_.has_died()) return stop_dead();
        if (report.begun && correction_.applies_to(*report.begun)) return correct();
        const bool held = report.held;
        Event event = atomic_ended(std::move(report));
        if (!ctx_.rules().claim_inside || !result_.holds_key()) return event;
        if (held)
            quota_.settle(ctx_.execution.attempt.load(std::memory_order_relaxed) == 1);
        else
            keep_failure(event);
        return event;
    });
}

AtomicReport Call::transact(const Action& action) {
    AtomicClaim claim;
    claim.inside = ctx_.rules().claim_inside && !action.unprotected;
    claim.unprotected = action.unprotected;
    claim.version = action.version;
    claim.has_steps = ctx_.execution.steps != nullptr;
    if (claim.inside) claim.begin = begin_request(action);
    if (!claim.unprotected && !claim.has_steps && ctx_.rules().on_unknown != OnUnknown::retry)
        claim.holds_key = [this](const std::exception_ptr& failure) {
            return !ctx_.has_died() && result_.set_exception(failure, runner_.started()) == RecordStatus::unknown;
        };
    Execution execution(execution_state());
    const bool waits = ctx_.settings().waits_for_slow_store;
    StoreClient::Wait wait(ctx_.store(), waits ? Clock::now() + ctx_.settings().lease_max : Deadline{});
    return guard_thread_exit([&] { return runner_.run_in_transaction(claim, execution, options_.end_turn); });
}

protocol::Event Call::atomic_ended(AtomicReport report) {
    Event event = make_event(Event::Kind::atomic_ended);
    event.report = report.kind;
    if (report.error) answers_.set_error(*std::move(report.error));
    switch (report.kind) {
        case AtomicReport::Kind::committed:
            base::failpoint("after-finish");
            event.result = report.status;
            event.version = ctx_.execution.version.load(std::memory_order_acquire);
            result_.set_committed(report, runner_.started());
            flight_.set_recorded(report.status);
            result_.check_size(Overflow::written_by_runner);
            ctx_.metrics().stored_bytes[telemetry::Part::response].add(result_.stored_bytes());
            if (ctx_.rules().claim_inside) {
                ctx_.store().begin_worked();
                ctx_.metrics().inserts.add();
                ctx_.metrics().stored_bytes[telemetry::Part::request].add(snapshot_.size());
                quota_.settle(ctx_.execution.attempt.load(std::memory_order_relaxed) == 1);
            }
            runner_.count_duration(report.status);
            break;
        case AtomicReport::Kind::rolled_back:
            if (report.failure) {
                event.result = result_.set_exception(std::move(report.failure), runner_.started());
                // Nothing was committed, even if a classifier reports success.
                if (event.result == RecordStatus::success) event.result = RecordStatus::fail;
                if (report.hold_mark.empty()) report.hold_mark = store_mark();
                if (event.result == RecordStatus::unknown && ctx_.rules().on_unknown != OnUnknown::retry)
                    result_.hold_key(report.hold_mark);
                result_.check_size(Overflow::tombstone);
                runner_.count_duration(event.result);
            } else {
                event.not_started = true;
                const std::optional<Error>& error = answers_.error();
                if (ctx_.rules().claim_inside && !result_.handler_ran() && error) ctx_.store().begin_failed(*error);
                result_.set_handler_ran(false);
                if (pool_was_full(error)) ctx_.store().reporter().metrics().overloaded.add();
            }
            break;
        case AtomicReport::Kind::found:
            result_.set_handler_ran(false);
            if (report.begun && report.begun->record) {
                if (auto opened = ctx_.engine->sealing->open(*report.begun->record); !opened) {
                    event.report = AtomicReport::Kind::rolled_back;
                    event.not_started = true;
                    answers_.set_error(std::move(opened).error());
                    break;
                }
            }
            if (report.begun) apply_begin(event, *report.begun);
            break;
        case AtomicReport::Kind::fenced_off: break;
        case AtomicReport::Kind::ambiguous:
            ambiguous_ = telemetry::Resolved::unresolved;
            answers_.note_store_failure();
            break;
    }
    return event;
}

/// `atomic` without a record is a plain transaction: enforcement is off, or the store is unavailable and the policy
/// allows running without it.
protocol::Event Call::run_unprotected_transaction() {
    Action action;
    action.unprotected = true;
    return unprotected_transaction_ended(transact(action));
}

protocol::Event Call::unprotected_transaction_ended(AtomicReport report) {
    Event event = make_event(Event::Kind::handled);
    if (report.kind == AtomicReport::Kind::committed) {
        result_.set_committed(report, runner_.started());
        event.result = report.status;
    } else if (report.kind == AtomicReport::Kind::rolled_back && report.failure) {
        event.result = result_.set_exception(std::move(report.failure), runner_.started());
    } else {
        result_.set_handler_ran(false);
        event = not_started(Event::Kind::handled, "the handler's transaction failed");
        if (report.error) answers_.set_error(*std::move(report.error));
        return event;
    }
    result_.check_size(Overflow::tombstone);
    runner_.count_duration(event.result);
    return event;
}

// ---- transaction hooks and the resolver

Call::Next Call::run_hook(const Action& action) {
    start_attempt(action);
    return dispatch(Event::Kind::hooked, [this, kind = action.kind]() -> Next {
        Event event = make_event(Event::Kind::hooked);
        try {
            std::optional<Error> error = kind == Action::Kind::hook_before
                                             ? runner_.begin_hooked(Execution(execution_state()))
                                             : runner_.end_hooked(kind == Action::Kind::hook_commit);
            event.now = millis_of(ctx_.now = Clock::now());
            event.ok = !error;
            event.ambiguous = error && error->kind() == ErrorKind::maybe_applied;
            if (error) answers_.set_error(*std::move(error));
        } catch (...) {
            event.ok = false;
            event.ambiguous = kind != Action::Kind::hook_before;  // it may have done its work before it threw
            answers_.set_error(Error(ErrorKind::maybe_applied, "a transaction hook threw an exception"));
        }
        return event;
    });
}

Call::Next Call::ask_resolver(const Action& action) {
    return dispatch(Event::Kind::resolved, [this, until = action.until]() -> Next {
        Event event = make_event(Event::Kind::resolved);
        event.resolution = Resolution::Kind::dont_know;
        try {
            event.resolution = runner_.resolve(answers_.record_or_empty(), to_deadline(until));
            result_.check_size(Overflow::spill_file);
        } catch (...) {
            NEBIS_COVER("the resolver threw");
        }
        event.now = millis_of(ctx_.now = Clock::now());
        return event;
    });
}

}  // namespace nebis::runtime
