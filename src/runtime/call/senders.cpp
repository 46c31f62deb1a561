// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/senders.hpp"

#include "base/json_writer.hpp"
#include "identify/request_forms.hpp"
#include "identify/senders/response_binding.hpp"
#include "identify/senders/sender.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/call/parts/answer_builder.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

identify::SharingRules sharing_rules(const EngineContext& engine, const OperationState& operation) {
    const config::OperationSettings& settings = operation.settings;
    return {.operation = settings.operation,
            .scope = settings.scope,
            .scope_header = settings.scope_header,
            .unbound = engine.settings.http.unbound_names};
}

std::string_view how_to_identify_callers(const Request& request) {
    using EntryPoint = identify::Sender::EntryPoint;
    switch (request.sender->entry_point) {
        case EntryPoint::gateway: return "name the users' credential in the `header` or `cookie` of the route's caller";
        case EntryPoint::spring: return "identify the callers, as with an IdempotentCallerResolver bean";
        default: return "identify the callers with the request's `principal`";
    }
}

void log_other_sender(EngineContext& engine, OperationState& operation, const Request& request, const Answer& answer) {
    telemetry::Event event{
        .level = telemetry::Level::warn,
        .message = "a request was refused, because its key has a response that belongs to another sender",
        .operation = *operation.name};
    event.request_id = answer.request_id;
    if (!operation.sender_lines.admit(event)) return;
    const identify::SharingRules rules = sharing_rules(engine, operation);
    const auto differences = identify::differences_from(answer.response, request, rules);
    std::string detail = identify::describe_differences(differences);
    if (const std::string names = detail.empty() ? identify::compared_names(answer.response, request, rules) : "";
        !names.empty()) {
        constexpr std::size_t max_detail_bytes = 500;
        detail = base::valid_text("one of these differs, or one is missing: " + names, max_detail_bytes);
    }
    const std::string hint = identify::hint_for_differences(differences, how_to_identify_callers(request));
    event.detail = detail;
    event.hint = hint;
    engine.telemetry->log->write(event);
}

void log_ignored_cookies(const EngineContext& engine, const OperationState& operation, const Request& request,
                         std::string_view names) {
    const std::string hint = "if one of them tells users apart, " + std::string(how_to_identify_callers(request));
    engine.telemetry->log->write({.level = telemetry::Level::warn,
                                  .message = "cookies are not compared, because the request has a credential header",
                                  .operation = *operation.name,
                                  .detail = names,
                                  .hint = hint});
}

std::string other_sender_message(const Request& request) {
    const bool is_spring = request.sender && request.sender->entry_point == identify::Sender::EntryPoint::spring;
    return std::string(
               "This request was already accepted from another sender, credential or account, so it was not executed. "
               "To run both, the service must identify its callers") +
           (is_spring ? ", as with an IdempotentCallerResolver bean in Spring," : ",") +
           " or get a random Idempotency-Key of 16 or more characters from each. To share responses on purpose, it "
           "needs scope: public.";
}

/// True if the message has waited for a record that turned out to be the first origin's.
bool is_of_other_origin(const Request& request, const Response& stored) {
    if (!identify::has_further_origin(request) || !identify::is_of_first_origin(stored)) return false;
    return std::ranges::count(request.forms->origin->earlier_names, std::string()) == 0;
}

bool is_old_unbound_response(const EngineContext& engine, const OperationState& operation, const Request& request,
                             const Response& stored) {
    if (!request.sender || !operation.uses_old_keys()) return false;
    std::vector<std::string> identifying = operation.settings.hash_headers;
    identifying.push_back(operation.settings.key.text());
    return identify::is_bound_to_nobody(stored, request, sharing_rules(engine, operation), identifying);
}

}  // namespace

std::vector<Header> binding_for(const EngineContext& engine, OperationState& operation, const Request& request,
                                const identify::Identity& identity) {
    const bool is_first_origin = request.forms && request.forms->origin && request.forms->origin->name.empty();
    if (is_first_origin || identify::has_endpoint(request, identify::RequestForms::Proxied::Endpoint::plain))
        return {{std::string(identify::first_origin_header), "1"}};
    if (!identity.keyed) return {};
    if (!request.sender) {
        if (!identify::is_direct_call_with_credential(request, sharing_rules(engine, operation))) return {};
        return binding_for(engine, operation, identify::as_direct_call(request), identity);
    }
    std::string ignored_cookies;
    const bool has_warned = operation.warned_of_ignored_cookies.load(std::memory_order_relaxed);
    auto binding = identify::binding_of(request, identity.source, identity.key, sharing_rules(engine, operation),
                                        has_warned ? nullptr : &ignored_cookies);
    if (!ignored_cookies.empty() && !operation.warned_of_ignored_cookies.exchange(true))
        log_ignored_cookies(engine, operation, request, ignored_cookies);
    return binding;
}

bool is_for_sender(const EngineContext& engine, const OperationState& operation, const Request& request,
                   const Response& stored) {
    if (request.sender) return identify::may_receive(stored, request, sharing_rules(engine, operation));
    // A saved request has lost its credentials.
    if (!identify::is_of_direct_call(stored) || abandoned_record(&request)) return true;
    return is_for_sender(engine, operation, identify::as_direct_call(request), stored);
}

void check_sender(EngineContext& engine, OperationState& operation, const Request& request, Answer& answer) noexcept {
    if (answer.outcome != Outcome::replayed) return;
    if (is_of_other_origin(request, answer.response)) {  // the next try uses its own record
        answer.outcome = Outcome::in_progress;
        answer.response = {};
        answer.rejected = false;
        return;
    }
    try {
        if (is_for_sender(engine, operation, request, answer.response)) {
            if (is_old_unbound_response(engine, operation, request, answer.response))
                answer.response = {answer.response.status, {}, {}, true};
            return;
        }
        log_other_sender(engine, operation, request.sender ? request : identify::as_direct_call(request), answer);
        Answer refusal;
        refusal.message = other_sender_message(request);
        refusal.error = Error(ErrorKind::rejected_input, refusal.message).with_code("other-credential");
        refusal.handler_ran = answer.handler_ran;
        refusal.request_id = std::move(answer.request_id);
        answer = std::move(refusal);
    } catch (const std::exception& fault) {
        answer = out_of_resources_answer(engine, fault, answer.handler_ran);
    }
}

}  // namespace nebis::runtime
