// SPDX-License-Identifier: Apache-2.0
#include "outputs.hpp"

#include "call_handle.hpp"
#include "errors.hpp"
#include "headers.hpp"
#include "public/refusals.hpp"

namespace nebis::c {
namespace {

static_assert(static_cast<int>(Outcome::refused) == NEBIS_OUTCOME_REFUSED &&
              static_cast<int>(Outcome::outcome_unknown) == NEBIS_OUTCOME_UNKNOWN &&
              static_cast<int>(SqlStatement::Parameter::Kind::bytes) == NEBIS_BYTES);

}  // namespace

std::vector<nebis_header> header_views(const std::vector<Header>& headers) {
    std::vector<nebis_header> views;
    views.reserve(headers.size());
    for (const Header& header : headers) views.push_back({bytes_of(header.name), bytes_of(header.value)});
    return views;
}

RequestView::RequestView(const Request& request)
    : headers(header_views(request.headers)), parameters(header_views(request.parameters)) {
    shown.size = sizeof shown;
    shown.key = {"", 0};
    if (!headers.empty() && view(headers.back().name) == own_key_header) {
        shown.key = headers.back().value;
        headers.pop_back();
    }
    shown.method = bytes_of(request.method);
    shown.path = bytes_of(request.path);
    shown.query = bytes_of(request.query);
    shown.content_type = bytes_of(request.content_type);
    shown.body = bytes_of(request.body);
    shown.principal = bytes_of(request.principal);
    shown.tenant = bytes_of(request.tenant);
    shown.request_id = bytes_of(request.request_id);
    shown.arguments = static_cast<int>(request.arguments);
    shown.headers = headers.data();
    shown.header_count = headers.size();
    shown.parameters = parameters.data();
    shown.parameter_count = parameters.size();
}

void ResponseView::show(const Response& response) {
    headers = header_views(response.headers);
    shown = {response.status, headers.data(), headers.size(), bytes_of(response.body)};
}

void remove_refusal_type(Response& refusal) {
    std::erase_if(refusal.headers, [](const Header& header) { return header.name == "Nebis-Refusal-Type"; });
}

void show_attempt(nebis_call& call, const Execution& execution) {
    call.key = execution.key();
    call.trace_id = execution.trace_id();
    call.request_id = execution.request_id();
    if (!call.own_coordinator) call.transaction_id = execution.transaction_id();
    call.attempt = nebis_attempt{bytes_of(call.key),        bytes_of(call.trace_id), bytes_of(call.transaction_id),
                                 execution.fencing_token(), execution.attempt(),     bytes_of(call.request_id)};
}

const nebis_statement* show_statement(nebis_call& call) {
    if (!call.atomic) return nullptr;
    const std::optional<SqlStatement>& statement = call.atomic->statement();
    return statement ? show_statement(call, *statement) : nullptr;
}

const nebis_statement* show_statement(nebis_call& call, const SqlStatement& statement) {
    call.parameters.clear();
    call.parameters.reserve(statement.parameters.size());
    for (const SqlStatement::Parameter& one : statement.parameters)
        call.parameters.push_back({static_cast<nebis_parameter_type>(one.kind), one.integer, bytes_of(one.bytes)});
    const int timeout = call.stage == nebis_call::Stage::runs_claim ? call.atomic->claim_timeout_seconds() : 0;
    call.statement = {bytes_of(statement.text), call.parameters.data(), call.parameters.size(), timeout};
    return &call.statement;
}

void show_answer(nebis_call& call) {
    Answer& answer = call.engine_answer();
    if (answer.outcome == Outcome::replayed)  // an earlier release may have stored them
        http::remove_unlisted_credentials(answer.response.headers, call.open->presentation->replay_headers);
    else if (answer.outcome == Outcome::fresh && !answer.failure && !call.first_caller.headers.empty())
        answer.response.headers = std::exchange(call.first_caller.headers, {});
    if (answer.rejected) {
        call.refusal_type = runtime::stored_type_of(answer.response);
        remove_refusal_type(answer.response);
    }
    // NEBIS_UNKNOWN has left the decision to the steps, and they have freed the key.
    const bool is_freed = call.has_steps && answer.failure && !answer.error && !answer.unprotected;
    if (is_freed && remote::choose_problem(answer).word == "outcome-unknown")
        answer.failure = std::make_exception_ptr(std::runtime_error("the request has failed without an effect"));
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
                               .problem = bytes_of(call.problem.word),
                               .step_id = answer.step_id,
                               .not_executed = static_cast<int>(answer.outcome == Outcome::replayed && answer.failure)};
}

}  // namespace nebis::c
