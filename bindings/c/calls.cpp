// SPDX-License-Identifier: Apache-2.0
// The C functions for calls.
#include "config/foreign_exceptions.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "nebis/refusals.hpp"
#include "public/refusals.hpp"
#include "remote_call.hpp"
#include "runtime/attempt/foreign_exception.hpp"
#include "runtime/engine/core.hpp"
#include "steps.hpp"

namespace nebis::c {

/// A response, and the C struct that points into it.
struct ResponseView {
    void show(const Response& response) {
        headers.clear();
        headers.reserve(response.headers.size());
        for (const Header& header : response.headers)
            headers.push_back({bytes_of(header.name), bytes_of(header.value)});
        shown = {response.status, headers.data(), headers.size(), bytes_of(response.body)};
    }

    std::vector<nebis_header> headers;
    nebis_response shown{};
};

}  // namespace nebis::c

struct nebis_call {
    using Stage = nebis::c::Steps::Stage;

    std::shared_ptr<nebis::c::OpenEngine> open;
    std::shared_ptr<nebis::c::Steps> steps;
    bool own_transaction = false;
    bool own_coordinator = false;
    Stage stage = Stage::claiming;

    // What the program has been shown, each after the storage that it points into.
    std::string key, trace_id, transaction_id;
    std::optional<nebis_attempt> attempt;
    std::vector<nebis_parameter> parameters;
    nebis_statement statement{};
    nebis::remote::Problem problem;
    std::string refusal_type;
    nebis::c::ResponseView response;
    std::optional<nebis_answer> answer;
    nebis::Response http;
    nebis::c::ResponseView http_view;
};

namespace nebis::c {
namespace {

using CallStage = Steps::Stage;

constexpr std::size_t most_exception_types = 64;
constexpr std::size_t longest_transaction_id = 512;  // the column outcome_ref

static_assert(static_cast<int>(Outcome::refused) == NEBIS_OUTCOME_REFUSED &&
              static_cast<int>(Outcome::outcome_unknown) == NEBIS_OUTCOME_UNKNOWN &&
              static_cast<int>(SqlStatement::Parameter::Kind::bytes) == NEBIS_BYTES);

// ---- from C

std::vector<Header> headers_of(const nebis_header* headers, std::size_t count) {
    std::vector<Header> copied;
    if (headers == nullptr) return copied;
    copied.reserve(count + 1);
    for (const nebis_header& header : std::span(headers, count))
        if (view(header.name) != own_key_header)
            copied.push_back({std::string(view(header.name)), std::string(view(header.value))});
    return copied;
}

Request request_of(const nebis_request& from) {
    Request request;
    request.method = view(from.method);
    request.path = view(from.path);
    request.query = view(from.query);
    request.content_type = view(from.content_type);
    request.body = view(from.body);
    request.headers = headers_of(from.headers, from.header_count);
    if (!view(from.key).empty()) request.headers.push_back({std::string(own_key_header), std::string(view(from.key))});
    request.principal = view(from.principal);
    request.tenant = view(from.tenant);
    request.request_id = view(from.request_id);
    request.arguments = from.arguments != 0;
    if (request.arguments && request.content_type.empty()) request.content_type = "application/json";
    return request;
}

Response response_of(const nebis_result& result) {
    const nebis_response& from = result.response;
    if (result.not_stored != 0) return {from.status, {}, {}, true};
    return {from.status, headers_of(from.headers, from.header_count), std::string(view(from.body))};
}

template <class Base>
struct Foreign final : Base, runtime::ForeignException {
    Foreign(const Base& base, const runtime::ForeignException& facts) : Base(base), runtime::ForeignException(facts) {}
};

/// The exception that stands for a result; null for a success.
std::exception_ptr failure_of(const nebis_result& result) {
    if (result.certainty == NEBIS_DONE) return nullptr;
    runtime::ForeignException facts;
    if (result.response.status != 0) facts.refusal_status = result.response.status;
    facts.refusal_headers = headers_of(result.response.headers, result.response.header_count);
    const char* const* const types = result.exception_types;
    for (std::size_t i = 0; types != nullptr && i < most_exception_types && types[i] != nullptr; ++i) {
        facts.types.emplace_back(types[i]);
        facts.types.push_back(config::cpp_spelling(types[i]));
    }
    const std::string message(view(result.response.body));
    const auto as = [&]<class Base>(const Base& base) { return std::make_exception_ptr(Foreign<Base>(base, facts)); };
    switch (result.certainty) {
        case NEBIS_NOT_EXECUTED: return as(NotExecuted(message));
        case NEBIS_REJECTED: return as(Rejected(message, facts.refusal_status));
        case NEBIS_UNLISTED: return as(std::runtime_error(message));
        default: return as(OutcomeUnknown(message));
    }
}

bool is_valid(const nebis_result* result) { return result != nullptr && result->size >= sizeof(nebis_result); }

// ---- to C

void show_attempt(nebis_call& call, const Execution& execution) {
    call.key = execution.key();
    call.trace_id = execution.trace_id();
    if (!call.own_coordinator) call.transaction_id = execution.transaction_id();
    call.attempt = nebis_attempt{bytes_of(call.key), bytes_of(call.trace_id), bytes_of(call.transaction_id),
                                 execution.fencing_token(), execution.attempt()};
}

const nebis_statement* show_statement(nebis_call& call) {
    const std::optional<SqlStatement>& statement = call.steps->statement();
    if (!statement) return nullptr;
    call.parameters.reserve(statement->parameters.size());
    for (const SqlStatement::Parameter& one : statement->parameters)
        call.parameters.push_back({static_cast<nebis_parameter_type>(one.kind), one.integer, bytes_of(one.bytes)});
    call.statement = {bytes_of(statement->text), call.parameters.data(), call.parameters.size()};
    return &call.statement;
}

std::string stored_refusal_type(const Response& refusal) {
    try {
        std::rethrow_exception(runtime::replayed_refusal(refusal));
    } catch (const Rejected& stored) {
        std::string type = refusal_type(stored);
        return type == "nebis::Rejected" ? std::string() : type;
    }
}

void show_answer(nebis_call& call) {
    Answer& answer = call.steps->answer();
    if (answer.rejected) {
        call.refusal_type = stored_refusal_type(answer.response);
        std::erase_if(answer.response.headers, [](const Header& one) { return one.name == "Nebis-Refusal-Type"; });
    }
    if (!remote::has_response(answer)) call.problem = remote::problem_of(answer);
    call.response.show(answer.response);
    call.answer = nebis_answer{.outcome = static_cast<nebis_outcome>(answer.outcome),
                               .response = call.response.shown,
                               .rejected = static_cast<int>(answer.rejected),
                               .refusal_type = bytes_of(call.refusal_type),
                               .not_stored = static_cast<int>(answer.response.tombstone),
                               .recorded = static_cast<int>(answer.recorded),
                               .produced = static_cast<int>(answer.produced),
                               .retry_after_millis = answer.retry_after.count(),
                               .message = bytes_of(call.problem.text),
                               .problem = bytes_of(call.problem.word)};
}

nebis_status advance(nebis_call& call, CallStage stage) {
    call.stage = stage;
    if (stage == CallStage::done) show_answer(call);
    if (stage != CallStage::must_roll_back) return NEBIS_OK;
    return fail(NEBIS_ROLL_BACK, "the record could not be prepared for the commit; roll the transaction back");
}

bool was_forked(const nebis_call& call) { return call.open->engine.core()->inherited(); }

nebis_status forked() { return misuse("this call began before a fork(); only the parent process can end it"); }

std::exception_ptr unknown_outcome(const char* why) { return std::make_exception_ptr(OutcomeUnknown(why)); }

}  // namespace
}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_begin(nebis_operation* operation, const nebis_request* request, nebis_call** call) {
    if (!operation || !request || !call) return api::misuse("nebis_begin: an argument is null");
    *call = nullptr;
    if (request->size < sizeof(nebis_request)) return api::misuse("nebis_begin: set request.size to its sizeof");
    return api::guarded([&] {
        std::unique_ptr<nebis_call, void (*)(nebis_call*)> made(new nebis_call, nebis_free_call);
        made->open = operation->open;
        made->own_coordinator = operation->own_coordinator;
        made->own_transaction = operation->own_coordinator || operation->runner;
        made->steps = std::make_shared<api::Steps>(made->own_transaction ? &made->open->pool : nullptr);
        api::advance(*made, made->steps->start(made->open->engine, operation->operation, api::request_of(*request),
                                               operation->runner));
        if (const auto execution = made->steps->execution()) api::show_attempt(*made, *execution);
        *call = made.release();
        return NEBIS_OK;
    });
}

const nebis_answer* nebis_get_answer(const nebis_call* call) { return call && call->answer ? &*call->answer : nullptr; }

const nebis_attempt* nebis_get_attempt(const nebis_call* call) {
    return call && call->attempt ? &*call->attempt : nullptr;
}

int nebis_holds_lease(const nebis_call* call) {
    if (!call || api::was_forked(*call)) return 0;
    const auto execution = call->steps->execution();
    return static_cast<int>(execution && execution->holds_lease());
}

nebis_status nebis_finish(nebis_call* call, const nebis_result* result) {
    if (!call || !api::is_valid(result))
        return api::misuse("nebis_finish: an argument is null, or result.size is unset");
    if (call->own_transaction) return api::misuse("nebis_finish: end this call with nebis_end_transaction");
    if (call->stage != api::CallStage::running) return api::misuse("nebis_finish: the call has ended");
    if (api::was_forked(*call)) return api::forked();
    return api::guarded(
        [&] { return api::advance(*call, call->steps->finish(api::response_of(*result), api::failure_of(*result))); });
}

nebis_status nebis_http_response(nebis_call* call, const nebis_response** response) {
    if (!call || !response) return api::misuse("nebis_http_response: an argument is null");
    if (!call->answer) return api::misuse("nebis_http_response: the call has not ended");
    return api::guarded([&] {
        if (call->http_view.shown.status == 0) {
            call->http = nebis::http::Exchange(call->open->presentation).respond(call->steps->answer());
            call->http_view.show(call->http);
        }
        *response = &call->http_view.shown;
        return NEBIS_OK;
    });
}

void nebis_free_call(nebis_call* call) {
    if (!call) return;
    if (call->open && api::was_forked(*call)) return;  // see nebis_close
    api::guarded([&] {
        const std::unique_ptr<nebis_call> owned(call);
        if (call->stage == api::CallStage::done || call->stage == api::CallStage::claiming) return NEBIS_OK;
        const auto failure = api::unknown_outcome("the program freed the call without ending it");
        call->own_transaction ? call->steps->end({NEBIS_UNDECIDED, failure}) : call->steps->finish({}, failure);
        return NEBIS_OK;
    });
}

nebis_status nebis_join_transaction(nebis_call* call, nebis_bytes transaction_id) {
    const std::string_view id = api::view(transaction_id);
    if (!call || !call->own_coordinator)
        return api::misuse("nebis_join_transaction: register with own-transaction=true");
    if (id.empty() || id.size() > api::longest_transaction_id || id.find('\0') != std::string_view::npos)
        return api::misuse("nebis_join_transaction: the transaction id must be a text of 1 to 512 bytes");
    if (api::was_forked(*call)) return api::forked();
    if (call->stage == api::CallStage::running && call->attempt && call->attempt->fencing_token == 0) return NEBIS_OK;
    if (call->stage != api::CallStage::wants_transaction)
        return api::misuse("nebis_join_transaction: the call has joined a transaction already, or has ended");
    return api::guarded([&] { return api::advance(*call, call->steps->join(std::string(id))); });
}

nebis_status nebis_prepare(nebis_call* call, const nebis_result* result, const nebis_statement** statement) {
    if (statement) *statement = nullptr;
    if (!call || !api::is_valid(result) || (!statement && !call->own_coordinator))
        return api::misuse("nebis_prepare: an argument is null, or result.size is unset");
    if (!call->own_transaction) return api::misuse("nebis_prepare: end this call with nebis_finish");
    if (result->certainty != NEBIS_DONE) return api::misuse("nebis_prepare: pass a failure to nebis_end_transaction");
    if (call->stage != api::CallStage::running)
        return api::misuse("nebis_prepare: call it once, after nebis_begin or nebis_join_transaction let you run");
    if (api::was_forked(*call)) return api::forked();
    return api::guarded([&] {
        const nebis_status status = api::advance(*call, call->steps->prepare(api::response_of(*result)));
        if (status == NEBIS_OK && statement) *statement = api::show_statement(*call);
        return status;
    });
}

nebis_status nebis_end_transaction(nebis_call* call, nebis_ending ending, const nebis_result* failure) {
    if (!call || (failure && !api::is_valid(failure)))
        return api::misuse("nebis_end_transaction: the call is null, or failure.size is unset");
    if (!call->own_transaction) return api::misuse("nebis_end_transaction: end this call with nebis_finish");
    if (call->stage == api::CallStage::done) return NEBIS_OK;  // a global transaction that ran without a record
    if (api::was_forked(*call)) return api::forked();
    return api::guarded([&] {
        if (ending == NEBIS_COMMITTED && call->stage != api::CallStage::may_commit) {
            const char* const what = "the transaction was committed although nebis_prepare had not allowed it";
            api::advance(*call, call->steps->end({NEBIS_UNDECIDED, api::unknown_outcome(what)}));
            return api::misuse(what);
        }
        std::exception_ptr reason = failure ? api::failure_of(*failure) : nullptr;
        if (!reason && ending != NEBIS_COMMITTED)
            reason = std::make_exception_ptr(nebis::NotExecuted("the transaction was rolled back"));
        return api::advance(*call, call->steps->end({ending, reason}));
    });
}
