// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/senders.hpp"

#include "base/json_writer.hpp"
#include "identify/request_forms.hpp"
#include "identify/senders/response_binding.hpp"
#include "runtime/call/parts/answer_builder.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

identify::SharingRules sharing_rules(const EngineContext& engine, const OperationState& operation) {
    const config::OperationSettings& settings = operation.settings;
    return {.operation = settings.operation,
            .scope = settings.scope,
            .scope_header = settings.scope_header,
            .behaviours = settings.behaviours(),
            .unbound = engine.settings.http.unbound_names};
}

void log_other_sender(EngineContext& engine, OperationState& operation, const Request& request, const Answer& answer) {
    telemetry::Event event{
        .level = telemetry::Level::warn,
        .message = "a request was refused, because its key has a response that belongs to another sender",
        .operation = *operation.name,
        .hint =
            "identify the caller: with `caller` on a gateway route, an IdempotentCallerResolver bean, or "
            "`principal` in C++. If it was a retry, list what differs in http.unbound-names, or use the public "
            "scope. See docs/guide/callers.md"};
    event.request_id = answer.request_id;
    if (!operation.sender_lines.admit(event)) return;
    constexpr std::size_t max_detail_bytes = 500;
    const std::string names = identify::compared_names(answer.response, request, sharing_rules(engine, operation));
    const std::string detail =
        names.empty() ? names : base::valid_text("one of these differs, or one is missing: " + names, max_detail_bytes);
    event.detail = detail;
    engine.telemetry->log->write(event);
}

}  // namespace

std::vector<Header> binding_for(const EngineContext& engine, const OperationState& operation, const Request& request,
                                const identify::Identity& identity) {
    if (request.forms && request.forms->origin && request.forms->origin->name.empty())
        return {{std::string(identify::first_origin_header), "1"}};
    if (!request.sender || !identity.keyed) return {};
    return identify::binding_of(request, identity.source, identity.key, sharing_rules(engine, operation));
}

bool is_for_sender(const EngineContext& engine, const OperationState& operation, const Request& request,
                   const Response& stored) {
    return !request.sender || identify::may_receive(stored, request, sharing_rules(engine, operation));
}

void check_sender(EngineContext& engine, OperationState& operation, const Request& request, Answer& answer) noexcept {
    if (answer.outcome != Outcome::replayed) return;
    if (identify::has_further_origin(request) && identify::is_of_first_origin(answer.response)) {
        // It has waited for a record that turned out to be the first origin's. The next try uses its own.
        answer.outcome = Outcome::in_progress;
        answer.response = {};
        answer.rejected = false;
        return;
    }
    try {
        if (is_for_sender(engine, operation, request, answer.response)) return;
        log_other_sender(engine, operation, request, answer);
        Answer refusal;
        refusal.message =
            "This request was already accepted from another sender, credential or account, so it was not executed. To "
            "run both, the service must identify its callers, as with an IdempotentCallerResolver bean in Spring, or "
            "get an Idempotency-Key from each. To share responses on purpose, it needs scope: public.";
        refusal.error = Error(ErrorKind::rejected_input, refusal.message).with_code("other-credential");
        refusal.handler_ran = answer.handler_ran;
        refusal.request_id = std::move(answer.request_id);
        answer = std::move(refusal);
    } catch (const std::exception& fault) {
        answer = out_of_resources_answer(engine, fault, answer.handler_ran);
    }
}

}  // namespace nebis::runtime
