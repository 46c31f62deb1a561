// SPDX-License-Identifier: Apache-2.0
// The C functions for blocking calls, and those that serve both kinds of call.
#include "call_handle.hpp"
#include "inputs.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/call/call.hpp"
#include "step_transaction.hpp"

namespace nebis::c {
namespace {

using CallStage = BlockingCall::Stage;

constexpr std::size_t longest_transaction_id = 512;  // the column outcome_ref

nebis_status advance(nebis_call& call, CallStage stage) {
    call.stage = stage;
    if (stage == CallStage::done) show_answer(call);
    if (stage != CallStage::must_roll_back) return NEBIS_OK;
    return fail(NEBIS_ROLL_BACK, "the record could not be prepared for the commit; roll the transaction back");
}

CallStage end_transaction(nebis_call& call, const BlockingCall::End& end) {
    if (call.has_steps) return end_with_steps(call, end);
    return call.atomic ? call.atomic->end(end) : call.blocking->end(end);
}

std::exception_ptr unknown_outcome(const char* why) {
    return std::make_exception_ptr(OutcomeUnknown(why, OutcomeUnknown::Until::decided));
}

}  // namespace

OwnedCall begin_call(const nebis_operation& operation, Request request) {
    OwnedCall made(new nebis_call, nebis_free_call);
    made->open = operation.open;
    made->presentation = operation.presentation;
    made->own_coordinator = operation.own_coordinator;
    made->own_transaction = operation.own_coordinator || operation.runner;
    made->has_steps = !operation.policy.steps.empty();
    made->blocking = std::make_shared<BlockingCall>(made->own_coordinator ? &made->open->pool : nullptr);
    if (operation.runner) made->atomic.emplace(*made->blocking, operation.claims);
    advance(*made, made->blocking->start(made->open->engine, operation.operation, std::move(request),
                                         made->atomic.has_value()));
    if (const auto execution = made->blocking->execution()) show_attempt(*made, *execution);
    return made;
}

}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_begin(nebis_operation* operation, const nebis_request* request, nebis_call** call) {
    if (!operation || !request || !call) return api::misuse("nebis_begin: an argument is null");
    *call = nullptr;
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_begin", request, known)) return status;
        *call = api::begin_call(*operation, api::request_of(*operation, known)).release();
        return NEBIS_OK;
    });
}

const nebis_answer* nebis_get_answer(const nebis_call* call) { return call && call->answer ? &*call->answer : nullptr; }

const nebis_attempt* nebis_get_attempt(const nebis_call* call) {
    return call && call->attempt ? &*call->attempt : nullptr;
}

nebis_status nebis_provider_key(const nebis_call* call, char** key) {
    if (call && call->was_forked()) return api::forked();
    const auto execution = call && key ? call->execution() : std::nullopt;
    if (!execution) return api::misuse("nebis_provider_key: pass a call whose handler is running, and a result");
    return api::guarded([&] { return api::give(execution->provider_key(), key); });
}

int nebis_holds_lease(const nebis_call* call) {
    if (!call || call->was_forked()) return 0;
    const auto execution = call->execution();
    return static_cast<int>(execution && execution->holds_lease());
}

nebis_status nebis_finish(nebis_call* call, const nebis_result* result) {
    if (!call || !result) return api::misuse("nebis_finish: an argument is null");
    if (call->async) return api::misuse("nebis_finish: end a non-blocking call with nebis_finish_async");
    if (call->own_transaction && !call->held)
        return api::misuse("nebis_finish: end this call with nebis_end_transaction");
    if (call->stage != api::CallStage::running) return api::misuse("nebis_finish: the call has ended");
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        nebis_result known{};
        if (const nebis_status status = api::read_input("nebis_finish", result, known)) return status;
        api::HandlerResult ended = api::result_of(known, call->presentation, call->first_caller);
        return api::advance(*call, call->atomic ? call->atomic->finish(std::move(ended.response), ended.failure)
                                                : call->blocking->finish(std::move(ended.response), ended.failure));
    });
}

nebis_status nebis_leave_transaction(nebis_call* call) {
    if (!call || !call->atomic || call->atomic->claims_inside())
        return api::misuse("nebis_leave_transaction: register with mode=atomic and claim=before");
    if (call->stage != api::CallStage::running)
        return api::misuse("nebis_leave_transaction: the call is prepared or has ended");
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        if (call->held) return NEBIS_OK;
        if (const auto held = call->atomic->hold(); !held) return api::fail(held.error());
        call->held = true;
        return NEBIS_OK;
    });
}

nebis_status nebis_simulate_crash(nebis_call* call) {
    if (call && call->was_forked()) return api::forked();
    // After `nebis_finish_async`, the call belongs to the engine's threads, although it has no answer yet.
    const auto execution = call && (!call->async || call->async->running()) ? call->execution() : std::nullopt;
    if (!execution) return api::misuse("nebis_simulate_crash: pass a call whose handler is running");
    return api::guarded([&] {
        const auto crashed = execution->state()->call->simulate_crash();
        return crashed ? NEBIS_OK : api::fail(crashed.error());
    });
}

nebis_status nebis_http_response(nebis_call* call, const nebis_response** response) {
    if (!call || !response) return api::misuse("nebis_http_response: an argument is null");
    if (!call->answer) return api::misuse("nebis_http_response: the call has not ended");
    return api::guarded([&] {
        if (call->http_view.shown.status == 0) {
            auto& exchange = call->first_caller.exchange;
            if (!exchange) exchange.emplace(call->presentation);
            call->http = exchange->respond(call->engine_answer());
            call->http_view.show(call->http);
        }
        *response = &call->http_view.shown;
        return NEBIS_OK;
    });
}

void nebis_free_call(nebis_call* call) {
    if (!call) return;
    if (call->open && call->was_forked()) return;  // see nebis_close
    api::guarded([&] {
        const std::unique_ptr<nebis_call> owned(call);
        if (call->async) {
            call->async->detach();
            return NEBIS_OK;
        }
        if (call->stage == api::CallStage::done || call->stage == api::CallStage::claiming) return NEBIS_OK;
        if (call->is_abandoned) nebis_begin_undo(call);  // so that no rule takes this for the end of the request
        const auto failure = call->is_abandoned ? std::make_exception_ptr(nebis::runtime::CallbackWaits())
                                                : api::unknown_outcome("the program freed the call without ending it");
        call->own_transaction ? api::end_transaction(*call, {NEBIS_UNDECIDED, failure})
                              : call->blocking->finish({}, failure);
        return NEBIS_OK;
    });
}

nebis_status nebis_join_transaction(nebis_call* call, nebis_bytes transaction_id) {
    const std::string_view id = api::view(transaction_id);
    if (!call || !call->own_coordinator)
        return api::misuse("nebis_join_transaction: register with own-transaction=true");
    if (id.empty() || id.size() > api::longest_transaction_id || id.find('\0') != std::string_view::npos)
        return api::misuse("nebis_join_transaction: the transaction id must be a text of 1 to 512 bytes");
    if (call->was_forked()) return api::forked();
    if (call->stage == api::CallStage::running && call->attempt && call->attempt->fencing_token == 0) return NEBIS_OK;
    if (call->stage != api::CallStage::wants_transaction)
        return api::misuse("nebis_join_transaction: the call has joined a transaction already, or has ended");
    return api::guarded([&] { return api::advance(*call, call->blocking->join(std::string(id))); });
}

nebis_status nebis_claim(nebis_call* call, const nebis_claim_result* result, const nebis_statement** statement) {
    if (!call || !statement) return api::misuse("nebis_claim: an argument is null");
    *statement = nullptr;
    if (!call->atomic) return api::misuse("nebis_claim: register with mode=atomic");
    const bool runs_claim = call->stage == api::CallStage::runs_claim;
    if (!runs_claim && call->stage != api::CallStage::wants_claim && call->stage != api::CallStage::running)
        return api::misuse("nebis_claim: the call is prepared or has ended");
    if (result && !runs_claim) return api::misuse("nebis_claim: pass a result only for the statement that it returned");
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        nebis_claim_result known{};
        if (result)
            if (const nebis_status status = api::read_input("nebis_claim", result, known)) return status;
        api::advance(*call, result ? call->atomic->continue_claim(known) : call->atomic->start_claim());
        if (call->stage == api::CallStage::running)
            if (const auto execution = call->blocking->execution()) api::show_attempt(*call, *execution);
        if (call->atomic->aborted()) return api::fail(NEBIS_ROLL_BACK, "the claim failed; roll the transaction back");
        *statement = api::show_statement(*call);
        return NEBIS_OK;
    });
}

nebis_status nebis_release_claim(nebis_call* call, const nebis_statement** statement) {
    if (!call || !statement) return api::misuse("nebis_release_claim: an argument is null");
    *statement = nullptr;
    if (!call->atomic || call->stage != api::CallStage::running)
        return api::misuse("nebis_release_claim: call it after nebis_claim let you run, instead of nebis_prepare");
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        api::advance(*call, call->atomic->release_claim());
        *statement = api::show_statement(*call);
        return NEBIS_OK;
    });
}

nebis_status nebis_prepare(nebis_call* call, const nebis_result* result, const nebis_statement** statement) {
    if (statement) *statement = nullptr;
    if (!call || !result || (!statement && !call->own_coordinator))
        return api::misuse("nebis_prepare: an argument is null");
    if (!call->has_transaction()) return api::misuse("nebis_prepare: end this call with nebis_finish");
    if (call->stage != api::CallStage::running || call->http_failure)
        return api::misuse(
            "nebis_prepare: call it once, after nebis_begin, nebis_claim or nebis_join_transaction let you run");
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        nebis_result known{};
        if (const nebis_status status = api::read_input("nebis_prepare", result, known)) return status;
        if (known.certainty != NEBIS_DONE) return api::misuse("nebis_prepare: pass a failure to nebis_end_transaction");
        api::HandlerResult ended = api::result_of(known, call->presentation, call->first_caller);
        call->http_failure = ended.failure;
        if (ended.failure) return api::fail(NEBIS_ROLL_BACK, "the HTTP status is not final; roll the transaction back");
        if (call->has_steps)
            return api::advance(*call, api::prepare_with_steps(*call, std::move(ended.response), *statement));
        const nebis_status status =
            api::advance(*call, call->atomic ? call->atomic->prepare(std::move(ended.response))
                                             : call->blocking->prepare(std::move(ended.response)));
        if (status == NEBIS_OK && statement) *statement = api::show_statement(*call);
        return status;
    });
}

nebis_status nebis_end_transaction(nebis_call* call, nebis_ending ending, const nebis_result* failure) {
    if (!call) return api::misuse("nebis_end_transaction: the call is null");
    if (!call->has_transaction()) return api::misuse("nebis_end_transaction: end this call with nebis_finish");
    if (call->stage == api::CallStage::done) return NEBIS_OK;  // it ran without a record, or lost its claim
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        nebis_result known{};
        if (failure)
            if (const nebis_status status = api::read_input("nebis_end_transaction", failure, known)) return status;
        if (ending == NEBIS_COMMITTED && call->stage != api::CallStage::may_commit) {
            const char* const what = "the transaction was committed although nebis_prepare had not allowed it";
            if (call->has_steps) call->execution().value().state()->steps->set_own_effect(true);
            api::advance(*call, api::end_transaction(*call, {NEBIS_UNDECIDED, api::unknown_outcome(what)}));
            return api::misuse(what);
        }
        const bool has_value = failure && known.certainty == NEBIS_DONE && ending == NEBIS_ROLLED_BACK;
        if (call->has_steps && has_value && call->stage == api::CallStage::running && !call->http_failure) {
            api::HandlerResult ended = api::result_of(known, call->presentation, call->first_caller);
            return api::advance(*call, api::end_with_steps(*call, {ending, ended.failure}, std::move(ended.response)));
        }
        std::exception_ptr reason =
            call->http_failure ? call->http_failure : api::failure_of(known, *call->presentation, ending);
        if (!reason && ending != NEBIS_COMMITTED)
            reason = std::make_exception_ptr(nebis::NotExecuted("the transaction was rolled back"));
        return api::advance(*call, api::end_transaction(*call, {ending, reason}));
    });
}
