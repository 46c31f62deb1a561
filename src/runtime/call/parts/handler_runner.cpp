// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/handler_runner.hpp"

#include "base/detailed_rejection.hpp"
#include "base/failpoint.hpp"
#include "base/this_thread.hpp"
#include "identify/forwarded.hpp"
#include "identify/senders/response_binding.hpp"
#include "nebis/refusals.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/record_details.hpp"
#include "payload/response_size.hpp"
#include "payload/sealed_store.hpp"
#include "public/refusals.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/attempt/provider_key.hpp"
#include "runtime/context/own_rows.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr const char* interrupted_in_step = "a test has interrupted the request in a step";

/// Carries a `Rejected` past a transaction runner, which would record it without asking the steps.
struct CarriedRefusal : std::exception {
    explicit CarriedRefusal(std::exception_ptr thrown) noexcept : refusal(std::move(thrown)) {}
    std::exception_ptr refusal;
};

std::exception_ptr without_carrier(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const CarriedRefusal& carried) {
        return carried.refusal;
    } catch (...) {
        return failure;
    }
}

/// If the child went on, the transaction runner would commit or roll back on the parent's connection.
[[noreturn]] void exit_forked_child() {
    (void)std::fputs("nebis: the child of a fork() left an atomic handler; call exec or _exit in the child\n", stderr);
    std::_Exit(EXIT_FAILURE);
}

}  // namespace

/// Gives the execution what a transaction needs to finish its record.
void HandlerRunner::describe_record() {
    ExecutionState& state = ctx_.execution;
    state.store = ctx_.store().store().get();
    state.store_limit = ctx_.store().response_limit();
    state.retention = ctx_.settings().retention;
    state.max_response_bytes = std::min(ctx_.settings().max_response_bytes, payload::largest_body(state.store_limit));
    state.keeps_no_answer = ctx_.settings().max_response_bytes == 0;
}

bool HandlerRunner::start_attempt(const protocol::Action& action) {
    if (std::exchange(in_attempt_, true)) return false;
    ctx_.engine->attempts.fetch_add(1, std::memory_order_relaxed);
    ctx_.metrics().in_flight.add();
    describe_record();
    ctx_.execution.unprotected = action.unprotected;
    if (!action.unprotected) ctx_.execution.version.store(action.version, std::memory_order_release);
    return true;
}

void HandlerRunner::hold_lease(protocol::Millis lease_end, std::shared_ptr<ExecutionState> execution) {
    ctx_.execution.lease_end.store(Clock::time_point(std::chrono::milliseconds(lease_end)).time_since_epoch().count(),
                                   std::memory_order_release);
    const bool has_lock = ctx_.rules().gate && !ctx_.rules().cache_only;
    lease_ =
        ctx_.engine->renewer.add(lease_end - ctx_.rules().lease + ctx_.rules().margin, ctx_.operation->terms,
                                 std::move(execution), &ctx_.store(), has_lock ? ctx_.operation->gate.get() : nullptr);
    base::failpoint("after-begin");
}

void HandlerRunner::end_attempt() {
    if (!in_attempt_) return;
    in_attempt_ = false;
    if (lease_) ctx_.engine->renewer.remove(*std::exchange(lease_, std::nullopt));
    // An Execution that outlives its call reports that the lease is lost.
    ctx_.execution.lease_end.store(0, std::memory_order_release);
    ctx_.engine->attempts.fetch_sub(1, std::memory_order_relaxed);
    ctx_.metrics().in_flight.sub();
}

void HandlerRunner::mark_started(Clock::time_point now) noexcept {
    result_.set_handler_ran(true);
    started_ = now;
}

HandlerExit HandlerRunner::run_blocking(Execution& execution) {
    mark_started(ctx_.now);
    try {
        throw_if_interrupted(CallStage::start);
        return {handler_->blocking()(*ctx_.request, execution), nullptr};
    } catch (...) {
        if (base::thread_is_ending()) throw;
        return {std::nullopt, std::current_exception()};
    }
}

RecordStatus HandlerRunner::accept(HandlerExit&& exit) {
    if (commit_ && commit_->is_used()) {
        const RecordStatus status = commit_->conclude(std::move(exit.response), std::move(exit.failure));
        count_duration(status);
        return status;
    }
    const Interruption interruption =
        ctx_.execution.watch ? ctx_.execution.watch->reach(CallStage::end) : Interruption::none;
    if (interruption == Interruption::death) return RecordStatus::unknown;
    if (!exit.failure && (interruption == Interruption::failure || ctx_.operation->take_fault(fakes::StepFault::in)))
        exit.failure = std::make_exception_ptr(OutcomeUnknown(interrupted_in_step));
    RecordStatus status = RecordStatus::success;
    if (!exit.failure) result_.set_response(*std::move(exit.response));
    if (ctx_.execution.steps)
        status = result_.conclude_steps(std::move(exit.failure));
    else if (exit.failure)
        status = result_.set_exception(std::move(exit.failure), started_);
    const bool has_record = ctx_.execution.version.load(std::memory_order_relaxed) != 0;
    const bool may_spill = has_record && ctx_.settings().mode != Mode::mark;
    result_.check_size(may_spill ? AttemptResult::Overflow::spill_file : AttemptResult::Overflow::tombstone);
    count_duration(status);
    return status;
}

void HandlerRunner::count_duration(RecordStatus status) {
    using telemetry::HandlerResult;
    const HandlerResult label = status == RecordStatus::success    ? HandlerResult::success
                                : status == RecordStatus::rejected ? HandlerResult::rejected
                                : status == RecordStatus::fail     ? HandlerResult::fail
                                                                   : HandlerResult::unknown;
    ctx_.metrics().handler_duration[label].observe(ctx_.now - started_);
    ctx_.excluded += ctx_.now - started_;
}

/// A transaction runner inserts the record itself and bypasses SealedStore, so the snapshot is sealed here.
std::optional<Error> HandlerRunner::seal_request(BeginRequest& begin, std::string& sealed_body) const {
    const payload::Sealer& sealer = *ctx_.engine->sealing;
    if (begin.request_snapshot.empty()) return std::nullopt;
    if (!sealer.on()) {
        begin.request_snapshot = payload::kept_unsealed(begin.request_snapshot);
        return std::nullopt;
    }
    auto sealed = sealer.seal_request(begin.request_snapshot, begin.trace_id, begin.request_hash);
    if (!sealed) return std::move(sealed).error();
    begin.request_snapshot = sealed_body = *std::move(sealed);
    return std::nullopt;
}

void HandlerRunner::throw_if_interrupted(CallStage stage) const {
    if (ctx_.execution.watch && ctx_.execution.watch->reach(stage) != Interruption::none)
        throw NotExecuted("the crash test has interrupted the request");
}

void HandlerRunner::throw_injected_fault() const {
    throw_if_interrupted(CallStage::end);
    if (ctx_.operation->take_fault(fakes::StepFault::in)) throw NotExecuted(interrupted_in_step);
}

/// The transaction runner records a `Rejected` itself, and reads its type name from the execution (see `sealed_for`).
Response HandlerRunner::run_body(void* transaction, Execution& execution) {
    ctx_.execution.refusal_type.clear();  // the body runs again after a deadlock
    ctx_.execution.refusal_headers.clear();
    try {
        throw_if_interrupted(CallStage::start);
        Response response = handler_->in_transaction()(*ctx_.request, transaction, execution);
        throw_injected_fault();
        return response;
    } catch (const Rejected& refusal) {
        ctx_.execution.refusal_type = refusal_type(refusal);
        if (const auto* detailed = dynamic_cast<const base::DetailedRejection*>(&refusal))
            ctx_.execution.refusal_headers = detailed->headers();
        throw_if_interrupted(CallStage::end);
        throw;
    }
}

Response HandlerRunner::run_body_with_steps(void* transaction, Execution& execution) {
    commit_->repeat().value();  // a runner may run the body again
    throw_if_interrupted(CallStage::start);
    Response value;
    try {
        value = handler_->in_transaction()(*ctx_.request, transaction, execution);
    } catch (const Rejected&) {
        throw_if_interrupted(CallStage::end);
        throw CarriedRefusal(std::current_exception());
    } catch (...) {
        if (!base::thread_is_ending()) throw_if_interrupted(CallStage::end);
        throw;
    }
    if (ctx_.engine->inherited()) exit_forked_child();
    throw_injected_fault();
    auto response = commit_->prepare(std::move(value));
    if (!response) throw NotExecuted("the request may not end");
    return *std::move(response);
}

std::optional<Error> HandlerRunner::complete_claim(AtomicClaim& claim, std::string& sealed_body) {
    const config::OperationSettings& settings = ctx_.settings();
    ExecutionState& state = ctx_.execution;
    if (auto error = seal_request(claim.begin, sealed_body)) return error;
    state.unprotected = claim.unprotected;
    claim.owner = state.owner;
    claim.trace_id = state.trace_id;
    claim.retention_millis = settings.retention.count();
    describe_record();  // the key may have moved to another shard
    claim.max_response_bytes = state.max_response_bytes;
    claim.lock_wait = ctx_.rules().wait_for_answer ? std::max(settings.budget, settings.wait) : settings.budget;
    claim.store = &payload::without_seals(*ctx_.store().store());
    started_ = Clock::now();
    return std::nullopt;
}

AtomicReport HandlerRunner::run_in_transaction(AtomicClaim claim, Execution& execution,
                                               const std::function<void()>& on_start) {
    std::string sealed_body;
    if (auto error = complete_claim(claim, sealed_body)) {
        AtomicReport report;
        report.error = std::move(error);
        return report;
    }
    // A transaction that holds its row renews no lease. The maximum lease length bounds it.
    const Deadline deadline = Clock::now() + ctx_.settings().lease_max;
    // A runner stores what the body returns, so credentials go around it to the caller.
    std::vector<Header> caller_headers;
    const auto body = [&](void* transaction) {
        caller_headers.clear();  // the body runs again after a deadlock
        if (on_start) on_start();
        result_.set_handler_ran(true);
        if (claim.inside) {
            base::failpoint("after-begin");
            flight_.mark_running();
        }
        // However the body ends, a commit or a rollback follows.
        const struct AtExit {
            ~AtExit() {
                if (runner.ctx_.engine->inherited()) exit_forked_child();
                runner.flight_.query_sent(Clock::now());
                runner.flight_.mark_ending();
            }
            HandlerRunner& runner;
        } at_exit{*this};
        Response response =
            claim.has_steps ? run_body_with_steps(transaction, execution) : run_body(transaction, execution);
        if (payload::has_credentials(response)) {
            caller_headers = response.headers;
            payload::remove_credentials(response);
        }
        // An application's own runner may store the response as it is.
        identify::add_binding(response, ctx_.execution.binding);
        base::failpoint("before-finish");
        return response;
    };
    if (claim.inside) base::failpoint("before-begin");
    try {
        AtomicReport report = handler_->runner()->run(claim, execution, body, deadline);
        base::failpoint("transaction-over");
        if (claim.has_steps && report.failure) report.failure = without_carrier(report.failure);
        if (!ctx_.execution.binding.empty()) identify::remove_binding(report.response);
        if (!caller_headers.empty()) report.response.headers = std::move(caller_headers);
        return report;
    } catch (...) {
        if (base::thread_is_ending()) throw;
        AtomicReport report;  // a runner must not throw; if it does, it may have committed
        report.kind = AtomicReport::Kind::ambiguous;
        report.error = Error(ErrorKind::internal, "the transaction runner threw an exception");
        return report;
    }
}

std::optional<Error> HandlerRunner::begin_hooked(const Execution& execution) {
    auto id = ctx_.settings().transaction_hooks.object->before_transaction(execution);
    if (!id) return std::move(id).error();
    if (id->empty()) return Error(ErrorKind::rejected_input, "the coordinator returned an empty transaction id");
    ctx_.execution.transaction_id = *std::move(id);
    return std::nullopt;
}

std::optional<Error> HandlerRunner::end_hooked(bool commit) {
    TransactionHooks& hooks = *ctx_.settings().transaction_hooks.object;
    auto done = commit ? hooks.commit(ctx_.execution.transaction_id) : hooks.rollback(ctx_.execution.transaction_id);
    if (!done) return std::move(done).error();
    return std::nullopt;
}

Resolution::Kind HandlerRunner::resolve(Record record, Deadline deadline) {
    payload::RecordDetails details = payload::take_details(record);
    record.provider_key = provider_key_of(record, details);
    const config::OperationSettings& settings = ctx_.settings();
    // The resolver of a `hooked` operation may know only of the transaction, so it needs `ask` to end a hold.
    const bool may_ask = !is_held(record) || settings.on_unknown == OnUnknown::ask;
    OutcomeResolver* const resolver = may_ask ? settings.outcome_resolver.object.get() : nullptr;
    if (resolver) record.outcome_ref = std::string(transaction_of(record.outcome_ref));
    auto* const forwarding = ctx_.request ? dynamic_cast<identify::ForwardedResolver*>(resolver) : nullptr;
    Resolution resolution = !resolver      ? ask_coordinator(*settings.transaction_hooks.object, record)
                            : forwarding   ? forwarding->resolve_forwarded(record, details.forwarded, *ctx_.request,
                                                                           ctx_.execution.key, deadline)
                            : ctx_.request ? resolver->resolve_for(record, *ctx_.request, ctx_.execution.key, deadline)
                                           : resolver->resolve(record, deadline);
    if (!accepts_finding(*ctx_.engine, *ctx_.operation, record, resolution)) resolution = {};
    result_.set_resolved(std::move(resolution.response), std::move(details.steps.binding));
    return resolution.kind;
}

}  // namespace nebis::runtime

void nebis::identify::set_evidence(const Execution& execution, const char* evidence) noexcept {
    execution.state()->evidence = evidence;
}
