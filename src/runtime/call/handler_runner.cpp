// SPDX-License-Identifier: Apache-2.0
#include "base/coverage_point.hpp"
#include "base/failpoint.hpp"
#include "base/futex.hpp"
#include "base/this_thread.hpp"
#include "nebis/refusals.hpp"
#include "nebis/split.hpp"
#include "payload/redaction.hpp"
#include "payload/response_size.hpp"
#include "payload/sealed_store.hpp"
#include "public/inner_failures.hpp"
#include "public/refusals.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/attempt/stored_response.hpp"
#include "runtime/call/call.hpp"
#include "runtime/call/completion_state.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace nebis::runtime {
namespace {
using std::chrono::milliseconds;

/// I8: an executor may take longer than the lease, and then the handler must not start.
bool came_too_late(ExecutionState& state) { return !state.holds_lease(); }

/// "postgres-pool" …: no connection for an `atomic` handler came free.
bool pool_was_full(const std::optional<Error>& error) { return error && error->code().ends_with("-pool"); }

/// A runner may tell a refusal as a response alone.
std::exception_ptr failure_of(const AtomicReport& report) {
    if (report.failure || report.status != RecordStatus::rejected) return report.failure;
    return std::make_exception_ptr(Rejected(report.response.body, report.response.status));
}

/// The runner would commit or roll back on the parent's connection, and there is no way past it.
[[noreturn]] void exit_forked_child() {
    (void)std::fputs("nebis: the child of a fork() left an atomic handler; call exec or _exit in the child\n", stderr);
    std::_Exit(EXIT_FAILURE);
}

}  // namespace

Execution Call::execution() { return Execution(std::shared_ptr<ExecutionState>(shared_from_this(), &execution_)); }

/// From here on the attempt is ours and alive: its lease is renewed, those who don't wait for it are told.
void Call::start_attempt(const Action& action) {
    if (in_attempt_) return;
    in_attempt_ = true;
    services_->attempts.fetch_add(1, std::memory_order_relaxed);
    operation_->metrics.in_flight.add();
    execution_.store_limit = home_->store->response_limit();
    const bool leased =
        !action.unprotected && operation_->settings.mode != Mode::mark && !operation_->rules.claim_inside;
    if (!action.unprotected) execution_.version.store(action.version, std::memory_order_release);
    if (leased) {
        const protocol::Millis end = machine_.lease_end();
        execution_.lease_end.store(Clock::time_point(milliseconds(end)).time_since_epoch().count(),
                                   std::memory_order_release);
        lease_ = services_->renewer.add(end - operation_->rules.lease + operation_->rules.margin, operation_->terms,
                                        std::shared_ptr<ExecutionState>(shared_from_this(), &execution_),
                                        home_->store.get(), operation_->gate.get());
        base::failpoint("after-begin");
    }
    // With `claim: inside` it isn't known yet whether there is anything to run: the insert tells (see transact).
    if (!action.unprotected && !operation_->rules.claim_inside) mark_running();
}

void Call::end_attempt() {
    if (!in_attempt_) return;
    in_attempt_ = false;
    if (lease_) services_->renewer.remove(*std::exchange(lease_, std::nullopt));
    execution_.lease_end.store(
        0, std::memory_order_release);  // an Execution that outlives its call says that the lease is lost
    services_->attempts.fetch_sub(1, std::memory_order_relaxed);
    operation_->metrics.in_flight.sub();
}

// ---- plain handlers

std::optional<protocol::Event> Call::run_handler(const Action& action) {
    start_attempt(action);
    const bool later = static_cast<bool>(handler_->later());
    return elsewhere(Event::Kind::handled, [this, later]() -> Next {
        if (!blocking() && came_too_late(execution_))
            return not_started(Event::Kind::handled, "the lease ended before the executor came to it");
        return later ? run_later() : Next(call_handler());
    });
}

protocol::Event Call::not_started(Event::Kind ended, const char* why) {
    Event event = failed(ended, Error(ErrorKind::overloaded, why));
    event.not_started = true;
    return event;
}

protocol::Event Call::call_handler() {
    // `atomic` without a record (switched off, or the store is away and the policy allows it): a plain transaction.
    if (handler_->runner()) return atomic_unprotected();
    end_turn();
    handler_ran_ = true;
    handler_started_ = now_;
    std::optional<Response> response;
    std::exception_ptr failure;
    Execution execution = this->execution();
    try {
        response = handler_->blocking()(*request_, execution);
    } catch (...) {
        if (base::thread_is_ending()) {
            thread_ends();
            throw;
        }
        failure = std::current_exception();
    }
    return handler_ended(std::move(response), std::move(failure));
}

/// C26: the handler ended its own thread (pthread_exit, a cancellation). The unwinding can't be stopped, but what is to
/// be done after a handler is done on the way out: the record gets its end, the lock is left, whoever waits is told.
void Call::thread_ends() {
    NEBIS_COVER("a handler ended its thread");
    constexpr const char* what = "the handler ended its thread";
    // A body that doesn't return is never committed.
    const auto failure =
        handler_->runner() ? std::make_exception_ptr(NotExecuted(what)) : std::make_exception_ptr(OutcomeUnknown(what));
    if (action_.kind != Action::Kind::run_atomic) return drive(handler_ended(std::nullopt, failure));
    AtomicReport report;
    report.kind = AtomicReport::Kind::rolled_back;
    report.failure = failure;
    drive(atomic_ended(std::move(report)));
}

/// A handler that answers through its Completion. In the blocking shape its caller sleeps meanwhile.
std::optional<protocol::Event> Call::run_later() {
    auto state = std::make_shared<CompletionState>(shared_from_this());
    end_turn();
    handler_ran_ = true;
    handler_started_ = Clock::now();
    const bool blocks = blocking();
    const std::uint32_t ticket = blocks ? open_wait() : 0;
    const auto end = [&] {
        while (signal_.load(std::memory_order_acquire) == ticket && !services_->inherited())
            base::futex_wait(signal_, ticket, Clock::now() + std::chrono::hours(1));
        return handler_ended(std::move(later_response_), std::move(later_failure_));
    };
    try {
        handler_->later()(*request_, execution(), Completion(state));
    } catch (...) {
        if (base::thread_is_ending()) {
            state.reset();  // its answer may come from another thread; if nobody is left to give one, that is the end
            if (blocks) drive(end());
            throw;
        }
        state->end(std::nullopt, std::current_exception());
    }
    state.reset();
    if (!blocks) return std::nullopt;
    return end();
}

void Call::completed(std::optional<Response> response, std::exception_ptr failure) {
    if (!blocking()) return go_on([&] { return Next(handler_ended(std::move(response), std::move(failure))); });
    later_response_ = std::move(response);
    later_failure_ = std::move(failure);
    close_wait(signal_.load(std::memory_order_acquire));
    base::futex_wake(signal_);
}

protocol::Event Call::handler_ended(std::optional<Response> response, std::exception_ptr failure) {
    Event event = this->event(Event::Kind::handled);
    if (services_->inherited()) return event;  // the next step ends the call
    if (failure) {
        ending(failure, event);
    } else {
        response_ = *std::move(response);
        event.result = RecordStatus::success;
    }
    const bool on_record = execution_.version.load(std::memory_order_relaxed) != 0;
    note_size(on_record && operation_->settings.mode != Mode::mark ? InPlace::a_file : InPlace::nothing);
    count_handler(event.result);
    if (too_large_) event.now = millis_of(now_ = Clock::now());  // a file took its time
    return event;
}

/// What the handler's exception means for the record.
void Call::ending(std::exception_ptr failure, Event& event) {
    inner_failure_ = came_from_inner_call(failure, *operation_->name, handler_started_);
    // A transaction is rolled back, whatever was thrown.
    const bool rolls_back = operation_->settings.mode == Mode::atomic || operation_->settings.mode == Mode::hooked;
    const RecordStatus open = rolls_back ? RecordStatus::fail : RecordStatus::unknown;
    Classification ending = inner_failure_ ? Classification{open, {}} : classify(operation_->settings, failure);
    thrown_ = failure;
    thrown_as_ = ending.status;
    failure_ = std::move(failure);
    response_ = std::move(ending.refusal);
    event.result = ending.status;
    if (ending.status == RecordStatus::success) failure_ = nullptr;  // a classifier knows that it is done all the same
}

void Call::count_handler(RecordStatus result) {
    using telemetry::HandlerResult;
    const HandlerResult label = result == RecordStatus::success    ? HandlerResult::success
                                : result == RecordStatus::rejected ? HandlerResult::rejected
                                : result == RecordStatus::fail     ? HandlerResult::fail
                                                                   : HandlerResult::unknown;
    operation_->metrics.handler_duration[label].observe(now_ - handler_started_);
    not_ours_ += now_ - handler_started_;
}

/// S53: the answer is given whole; what is kept of one too large, or of one that can't be written down (C23), says
/// where it lies, or only that it is done.
void Call::note_size(InPlace in_place) {
    const config::OperationSettings& settings = operation_->settings;
    too_large_ = response_.tombstone || !payload::fits_setting(response_, settings.max_response_bytes) ||
                 !payload::fits_store(response_, home_->store->response_limit());
    answer_bytes_ = too_large_ ? 0 : payload::response_bytes(response_);
    if (!too_large_) return;
    tombstone_.status = response_.status;
    tombstone_.tombstone = true;
    if (in_place == InPlace::a_file)
        tombstone_ = spilled();
    else if (in_place == InPlace::what_the_runner_wrote && execution_.spilled)
        tombstone_ = *execution_.spilled;
    if (!payload::is_spilled(tombstone_)) operation_->metrics.tombstones.add();
}

/// What stands for an answer that is too large: where it lies, or without the memory to write it that it is done.
Response Call::spilled() {
    try {
        return in_place_of(&execution_, response_, operation_->settings.retention);
    } catch (const std::bad_alloc&) {
        return Response{response_.status, {}, {}, true};
    }
}

/// A snapshot that can't be cleaned isn't kept.
std::string Call::redacted(const Request& request) const {
    const config::OperationSettings& settings = operation_->settings;
    try {
        std::string body = request.body;
        if (!settings.redact.empty() && !body.empty()) {
            auto cleaned = payload::redacted_json(body, operation_->redact, settings.max_request_bytes);
            if (!cleaned) return {};
            body = *std::move(cleaned);
        }
        return settings.redactor.object ? settings.redactor.object->redact(body, request.content_type) : body;
    } catch (...) {
        NEBIS_COVER("the redactor threw");
        return {};
    }
}

const Response* Call::kept_response() const { return too_large_ ? &tombstone_ : &response_; }

// ---- atomic

std::optional<protocol::Event> Call::run_atomic(const Action& action) {
    start_attempt(action);
    return elsewhere(Event::Kind::atomic_ended, [this, action]() -> Next {
        AtomicReport report = transact(action);
        if (report.error && report.error->code() == shard_moved && !handler_ran_)
            if (const Shard* const now = operation_->shards.moved(execution_.trace_id, *home_)) {
                NEBIS_COVER("followed a key to the shard it moved to, with its transaction");
                home_ = now;
                report = transact(action);
            }
        if (report.begun && report.begun->kind == BeginOutcome::Kind::late) {
            home_->store->clock().heard(report.begun->now, handler_started_, Clock::now());
            if (in_time_after_all(*report.begun)) report = transact(action);
        }
        while (report.begun && report.begun->kind == BeginOutcome::Kind::other_scheme) {
            if (auto error = hash_as(*report.begun)) {
                report = {};
                report.error = std::move(error);
            } else {
                report = transact(action);
            }
        }
        if (report.begun && try_other_noise(*report.begun)) report = transact(action);
        if (report.begun && may_correct(*report.begun)) return correct();
        return atomic_ended(std::move(report));
    });
}

/// What a runner inserts, SealedStore's sessions don't see.
std::optional<Error> Call::seal_request(BeginRequest& begin, std::string& body) const {
    if (begin.request_snapshot.empty()) return std::nullopt;
    if (!services_->sealing->on()) {
        begin.request_snapshot = payload::kept_unsealed(begin.request_snapshot);
        return std::nullopt;
    }
    auto sealed = services_->sealing->seal_request(begin.request_snapshot, begin.trace_id, begin.request_hash);
    if (!sealed) return std::move(sealed).error();
    begin.request_snapshot = body = *std::move(sealed);
    return std::nullopt;
}

/// A runner records a `Rejected` itself, and takes the type name from the execution (see `sealed_for`).
Response Call::run_body(void* transaction, Execution& execution) {
    execution_.refusal_type.clear();  // a body runs again after a deadlock
    try {
        return handler_->in_transaction()(*request_, transaction, execution);
    } catch (const Rejected& refusal) {
        execution_.refusal_type = refusal_type(refusal);
        throw;
    }
}

void Call::committed(AtomicReport& report) {
    thrown_ = failure_ = failure_of(report);
    thrown_as_ = report.status;
    if (failure_) inner_failure_ = came_from_inner_call(failure_, *operation_->name, handler_started_);
    response_ = std::move(report.response);
    try {
        add_refusal_type(response_, execution_.refusal_type);
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("a refusal was answered without its type");
    }
}

AtomicReport Call::transact(const Action& action) {
    const config::OperationSettings& settings = operation_->settings;
    AtomicClaim claim;
    claim.inside = operation_->rules.claim_inside && !action.unprotected;
    claim.unprotected = action.unprotected;
    std::string request_body;  // sealed; outlives the claim
    if (claim.inside) {
        claim.begin = begin_request(action);
        if (auto error = seal_request(claim.begin, request_body)) {
            AtomicReport report;
            report.error = std::move(error);
            return report;
        }
    }
    claim.version = action.version;
    claim.owner = execution_.owner;
    claim.trace_id = execution_.trace_id;
    claim.retention_millis = settings.retention.count();
    execution_.store_limit = home_->store->response_limit();
    claim.max_response_bytes = std::min(settings.max_response_bytes, payload::largest_body(execution_.store_limit));
    claim.lock_wait = operation_->rules.wait_for_answer ? std::max(settings.budget, settings.wait) : settings.budget;
    claim.store = &payload::without_seals(*home_->store->store());
    execution_.keeps_no_answer = settings.max_response_bytes == 0;
    handler_started_ = Clock::now();
    Execution execution = this->execution();
    // A transaction has no lease to renew once it holds its row; what bounds it is the lease's greatest length.
    const Deadline deadline = Clock::now() + settings.lease_max;
    if (claim.inside) base::failpoint("before-begin");
    try {
        AtomicReport report = handler_->runner()->run(
            claim, execution,
            [&](void* transaction) {
                end_turn();
                handler_ran_ = true;
                if (claim.inside) {
                    base::failpoint("after-begin");
                    mark_running();
                }
                // However the body ends, its transaction is about to.
                const struct End {
                    ~End() {
                        if (call.services_->inherited()) exit_forked_child();
                        call.sent_ = Clock::now();
                        call.ending_.store(true, std::memory_order_release);
                    }
                    Call& call;
                } end{*this};
                Response response = run_body(transaction, execution);
                base::failpoint("before-finish");
                return response;
            },
            deadline);
        base::failpoint("transaction-over");
        return report;
    } catch (...) {
        if (base::thread_is_ending()) {
            thread_ends();
            throw;
        }
        AtomicReport report;  // a runner throws nothing; one that does has told nothing about its commit
        report.kind = AtomicReport::Kind::ambiguous;
        report.error = Error(ErrorKind::internal, "the transaction runner threw");
        return report;
    }
}

protocol::Event Call::atomic_ended(AtomicReport report) {
    Event event = this->event(Event::Kind::atomic_ended);
    event.report = report.kind;
    if (report.error) error_ = std::move(report.error);
    switch (report.kind) {
        case AtomicReport::Kind::committed:
            base::failpoint("after-finish");
            event.result = report.status;
            event.version = execution_.version.load(std::memory_order_acquire);
            committed(report);
            recorded_ = report.status;
            note_size(InPlace::what_the_runner_wrote);
            operation_->metrics.stored_bytes[telemetry::Part::response].add(answer_bytes_);
            if (operation_->rules.claim_inside) {
                home_->store->begin_worked();
                operation_->metrics.inserts.add();
                operation_->metrics.stored_bytes[telemetry::Part::request].add(snapshot_.size());
                key_is(execution_.attempt.load(std::memory_order_relaxed) == 1);
            }
            count_handler(report.status);
            break;
        case AtomicReport::Kind::rolled_back:
            if (report.failure) {
                ending(std::move(report.failure), event);
                if (event.result == RecordStatus::success)
                    event.result = RecordStatus::fail;  // nothing was committed, whatever a classifier says
                note_size(InPlace::nothing);
                count_handler(event.result);
            } else {
                event.not_started = true;
                if (operation_->rules.claim_inside && !handler_ran_ && error_) home_->store->begin_failed(*error_);
                handler_ran_ = false;
                if (pool_was_full(error_)) home_->store->reporter().metrics().overloaded.add();
            }
            break;
        case AtomicReport::Kind::found:
            handler_ran_ = false;
            if (report.begun && report.begun->record) {
                if (auto opened = services_->sealing->open(*report.begun->record); !opened) {
                    event.report = AtomicReport::Kind::rolled_back;
                    event.not_started = true;
                    error_ = std::move(opened).error();
                    break;
                }
            }
            if (report.begun) {
                event.begin = report.begun->kind;
                event.remaining = report.begun->remaining_millis;
                event.version = report.begun->version;
                learn(event, *report.begun);
            }
            break;
        case AtomicReport::Kind::fenced_off: break;
        case AtomicReport::Kind::ambiguous:
            ambiguous_ = telemetry::Resolved::unresolved;
            store_failed_ = true;
            break;
    }
    return event;
}

protocol::Event Call::atomic_unprotected() {
    Action action;
    action.unprotected = true;
    AtomicReport report = transact(action);
    Event event = this->event(Event::Kind::handled);
    switch (report.kind) {
        case AtomicReport::Kind::committed:
            committed(report);
            event.result = report.status;
            break;
        case AtomicReport::Kind::rolled_back:
            if (report.failure) {
                ending(std::move(report.failure), event);
                break;
            }
            [[fallthrough]];
        default:
            handler_ran_ = false;
            event = not_started(Event::Kind::handled, "the handler's transaction could not be made");
            if (report.error) error_ = std::move(report.error);
            return event;
    }
    note_size(InPlace::nothing);
    count_handler(event.result);
    return event;
}

// ---- hooked, ask

/// `hooked`: the coordinator's id goes into the row before anything else, the response before the commit.
std::optional<protocol::Event> Call::hook(const Action& action) {
    start_attempt(action);
    return elsewhere(Event::Kind::hooked, [this, kind = action.kind]() -> Next {
        TransactionHooks& hooks = *operation_->settings.transaction_hooks.object;
        Event event = this->event(Event::Kind::hooked);
        try {
            std::optional<Error> trouble;
            if (kind == Action::Kind::hook_before) {
                auto transaction = hooks.before_transaction(execution());
                if (transaction && transaction->empty())
                    trouble = Error(ErrorKind::rejected_input, "the coordinator gave an empty transaction id");
                else if (transaction)
                    transaction_ = *std::move(transaction);
                else
                    trouble = std::move(transaction).error();
            } else {
                auto done =
                    kind == Action::Kind::hook_commit ? hooks.commit(transaction_) : hooks.rollback(transaction_);
                if (!done) trouble = std::move(done).error();
            }
            event.now = millis_of(now_ = Clock::now());
            event.ok = !trouble;
            event.ambiguous = trouble && trouble->kind() == ErrorKind::maybe_applied;
            if (trouble) error_ = std::move(trouble);
        } catch (...) {
            event.ok = false;
            event.ambiguous = kind != Action::Kind::hook_before;  // it may have done its work before it threw
            error_ = Error(ErrorKind::maybe_applied, "a transaction hook threw");
        }
        return event;
    });
}

std::optional<protocol::Event> Call::ask(const Action& action) {
    return elsewhere(Event::Kind::resolved, [this, until = action.until]() -> Next {
        Event event = this->event(Event::Kind::resolved);
        event.resolution = Resolution::Kind::dont_know;
        try {
            const config::OperationSettings& settings = operation_->settings;
            const Record record = record_ ? *record_ : Record{};
            Resolution resolution =
                settings.outcome_resolver.object
                    ? settings.outcome_resolver.object->resolve(record, Deadline(milliseconds(until)))
                    : ask_coordinator(*settings.transaction_hooks.object, record);
            response_ = std::move(resolution.response);
            event.resolution = resolution.kind;
            note_size(InPlace::a_file);
        } catch (...) {
            NEBIS_COVER("the resolver threw");
        }
        event.now = millis_of(now_ = Clock::now());
        return event;
    });
}

}  // namespace nebis::runtime
