// SPDX-License-Identifier: Apache-2.0
#include "inputs.hpp"

#include "base/credential_headers.hpp"
#include "base/exception_info.hpp"
#include "call_handle.hpp"
#include "config/foreign_exceptions.hpp"
#include "consumers/messages.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "headers.hpp"
#include "identify/request_forms.hpp"
#include "identify/senders/sender.hpp"
#include "identify/senders/spring_owner.hpp"
#include "nebis/step.hpp"
#include "payload/record_details.hpp"
#include "public/refusals.hpp"
#include "runtime/attempt/foreign_exception.hpp"
#include "runtime/attempt/step_run.hpp"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <span>

namespace nebis::c {
namespace {

constexpr std::size_t most_exception_types = 64;
constexpr std::size_t max_route_parameters = 256;
constexpr int default_refusal_status = 422;
/// A larger `size` was not initialized.
constexpr std::size_t max_struct_bytes = 4096;

/// Every struct that a program passes in has had its present size since API version 7.
template <class Struct>
nebis_status copy_sized(const char* function, const char* name, const Struct* given, Struct& known) {
    const auto refuse = [&](const char* before, const char* after) {
        return misuse(std::string(function) + ": " + before + name + after);
    };
    if (given == nullptr) return refuse("the argument `", "` is null");
    // Read as bytes, because the program's object may be smaller than a `Struct`.
    const auto* const bytes = reinterpret_cast<const unsigned char*>(given);
    std::size_t size = 0;
    std::memcpy(&size, bytes, sizeof size);
    if (size < sizeof known || size > max_struct_bytes)
        return refuse("set ", ".size to its sizeof, and compile with the header of API version 7 or later");
    if (std::any_of(bytes + sizeof known, bytes + size, [](unsigned char byte) { return byte != 0; }))
        return refuse("`", "` sets a member that this library does not know; install a later libnebis.so");
    std::memcpy(&known, bytes, sizeof known);
    return NEBIS_OK;
}

nebis_status check_message(const char* function, const nebis_message* given) {
    constexpr std::uint64_t flags = NEBIS_ID_IS_KEY | NEBIS_ANY_ADDRESS | NEBIS_REDELIVERED | NEBIS_NEAR_DELIVERY_LIMIT;
    nebis_message known{};
    if (const nebis_status status = copy_sized(function, "request.message", given, known)) return status;
    if ((known.flags & ~flags) != 0 || known.broker > NEBIS_ROCKETMQ)
        return misuse(std::string(function) + ": request.message has an unknown flag or broker; zero the struct first");
    return NEBIS_OK;
}

nebis_status check_sender(const char* function, const nebis_sender* given) {
    constexpr std::uint64_t flags =
        NEBIS_NO_RESPONSE | NEBIS_SPRING_RECORDS | NEBIS_SPRING_ACCOUNT_KEYS | NEBIS_EMPTY_SESSION | NEBIS_SERVICE_CALL;
    nebis_sender known{};
    if (const nebis_status status = copy_sized(function, "request.sender", given, known)) return status;
    if ((known.flags & ~flags) != 0 || (known.headers == nullptr && known.header_count > 0))
        return misuse(std::string(function) +
                      ": request.sender has an unknown flag or no headers; zero the struct first");
    return NEBIS_OK;
}

/// Removes the headers whose names have this prefix, and returns them without it. Nothing if there are none.
std::optional<std::vector<Header>> take_prefixed(std::vector<Header>& headers, std::string_view prefix) {
    const auto has_prefix = [&](const Header& one) { return one.name.starts_with(prefix); };
    std::vector<Header> taken;
    for (const Header& one : headers)
        if (has_prefix(one)) taken.push_back({one.name.substr(prefix.size()), one.value});
    if (taken.empty()) return std::nullopt;
    std::erase_if(headers, has_prefix);
    return taken;
}

std::shared_ptr<identify::Sender> sender_of(const nebis_sender& from, std::string_view own_tenant) {
    using EntryPoint = identify::Sender::EntryPoint;
    const bool spring = (from.flags & NEBIS_SPRING_RECORDS) != 0;
    auto sender = std::make_shared<identify::Sender>();
    sender->entry_point = spring ? EntryPoint::spring : EntryPoint::c_api;
    sender->headers = headers_of(from.headers, from.header_count);
    if (spring && std::ranges::find(*sender->headers, ":inherited:", &Header::name) != sender->headers->end())
        sender->inherited_headers = take_prefixed(*sender->headers, ":inherited:");
    sender->query = view(from.query);
    sender->address = view(from.address);
    ((from.flags & NEBIS_EMPTY_SESSION) != 0 ? sender->empty_session : sender->session) = view(from.session);
    if (spring && from.principal.data != nullptr) sender->principal = view(from.principal);
    if (spring && from.tenant.data != nullptr) sender->tenant = view(from.tenant);
    sender->gets_no_response = (from.flags & NEBIS_NO_RESPONSE) != 0;
    if ((from.flags & NEBIS_SERVICE_CALL) != 0) sender->service_call = {std::string(own_tenant)};
    return sender;
}

bool has_http_rules(const nebis_result& result) {
    return result.certainty == NEBIS_DONE && (result.flags & NEBIS_HTTP_RULES) != 0;
}

Response response_of(const nebis_response& from) {
    return {from.status, headers_of(from.headers, from.header_count), std::string(view(from.body))};
}

Request content_of(const nebis_request& from) {
    Request request;
    request.method = view(from.method);
    request.path = view(from.path);
    request.query = view(from.query);
    request.content_type = view(from.content_type);
    request.body = view(from.body);
    request.arguments = from.arguments != 0;
    if (request.arguments && request.content_type.empty()) request.content_type = "application/json";
    return request;
}

std::shared_ptr<const identify::RequestForms::Earlier> earlier_content_of(const nebis_request& from,
                                                                          const std::vector<Header>& headers) {
    auto earlier = std::make_shared<identify::RequestForms::Earlier>();
    earlier->body = view(from.body);
    if (from.received != nullptr) earlier->received.emplace(content_of(*from.received)).headers = headers;
    if (!view(from.previous_key).empty())
        earlier->previous_key = Header{std::string(own_key_header), std::string(view(from.previous_key))};
    return earlier;
}

std::shared_ptr<const identify::RequestForms> forms_of(const nebis_request& from, const std::vector<Header>& headers) {
    const bool key_changed = !view(from.key).empty() && !view(from.previous_key).empty();
    const bool had_other_key = key_changed || from.received != nullptr ||
                               (from.flags & (NEBIS_CALLER_CHANGED | NEBIS_HEADERS_ARE_NEW)) != 0 ||
                               (from.message != nullptr && (from.message->flags & NEBIS_ID_IS_KEY) != 0);
    if (!had_other_key && (from.flags & ~std::uint64_t{NEBIS_SPRING_KEYS}) == 0 && from.field_count == 0)
        return nullptr;
    auto forms = std::make_shared<identify::RequestForms>();
    const bool is_spring = (from.flags & NEBIS_SPRING_KEYS) != 0;
    if (from.received != nullptr && is_spring && (from.flags & NEBIS_SPRING_EARLIER_CONTENT) != 0) {
        forms->earlier = earlier_content_of(*from.received, headers);
    } else if (from.received != nullptr) {
        forms->received.emplace(content_of(*from.received)).headers = headers;
        if (from.received->received != nullptr && is_spring)
            forms->previous_received.emplace(content_of(*from.received->received)).headers = headers;
    }
    if ((from.flags & NEBIS_CALLER_CHANGED) != 0)
        forms->previous_caller = {std::string(view(from.previous_principal)), std::string(view(from.previous_tenant))};
    if (key_changed) forms->previous_key = Header{std::string(own_key_header), std::string(view(from.previous_key))};
    forms->are_of_program = had_other_key && !is_spring;
    forms->arguments_vary = (from.flags & NEBIS_ARGUMENTS_VARY) != 0;
    forms->received_is_new = from.received != nullptr && (from.flags & NEBIS_RECEIVED_IS_NEW) != 0;
    forms->marks_writes = (from.flags & NEBIS_MARKS_WRITES) != 0;
    forms->headers_are_new = (from.flags & NEBIS_HEADERS_ARE_NEW) != 0;
    forms->fields = headers_of(from.fields, from.field_count);
    return forms;
}

template <class Base>
struct Foreign : Base, runtime::ForeignException {
    Foreign(const Base& base, const runtime::ForeignException& facts) : Base(base), runtime::ForeignException(facts) {}
};

struct UnknownWithSafeText final : Foreign<OutcomeUnknown>, base::OwnText {
    UnknownWithSafeText(const std::string& text, const runtime::ForeignException& facts)
        : Foreign(OutcomeUnknown(text), facts), base::OwnText{&typeid(OutcomeUnknown)} {}
};

}  // namespace

nebis_status read_input(const char* function, const nebis_host_section* given, nebis_host_section& known) {
    if (const nebis_status status = copy_sized(function, "host", given, known)) return status;
    if (!known.section || (known.sql == nullptr) == (known.redis == nullptr))
        return misuse(std::string(function) + ": a host needs `section`, and either `sql` or `redis`");
    if (known.sql) {
        nebis_host_sql sql{};
        if (const nebis_status status = copy_sized(function, "host.sql", known.sql, sql)) return status;
        if (!sql.borrow || !sql.run || !sql.give_back)
            return misuse(std::string(function) + ": host.sql needs `borrow`, `run` and `give_back`");
    }
    return NEBIS_OK;
}

nebis_status read_input(const char* function, const nebis_options* given, nebis_options& known) {
    return copy_sized(function, "options", given, known);
}

nebis_status read_input(const char* function, const nebis_request* given, nebis_request& known) {
    if (const nebis_status status = copy_sized(function, "request", given, known)) return status;
    if (known.parameter_count > (known.parameters != nullptr ? max_route_parameters : 0))
        return misuse(std::string(function) +
                      ": request.parameters must point to parameter_count elements, 256 at most");
    constexpr std::uint64_t flags = NEBIS_CALLER_CHANGED | NEBIS_ARGUMENTS_VARY | NEBIS_HEADERS_ARE_NEW |
                                    NEBIS_MARKS_WRITES | NEBIS_RECEIVED_IS_NEW | NEBIS_SPRING_KEYS |
                                    NEBIS_SPRING_EARLIER_CONTENT;
    if ((known.flags & ~flags) != 0)
        return misuse(std::string(function) + ": request.flags has an unknown flag; zero the struct first");
    if (known.field_count > (known.fields != nullptr ? payload::max_fields : 0))
        return misuse(std::string(function) + ": request.fields must point to field_count elements, 8 at most");
    for (const nebis_header& field : std::span(known.fields, known.field_count))
        if (!payload::is_field_name(view(field.name)))
            return misuse(std::string(function) +
                          ": a name in request.fields must be 1 to 64 letters, digits, . _ and -");
    if (known.message != nullptr)
        if (const nebis_status status = check_message(function, known.message)) return status;
    if (known.sender != nullptr)
        if (const nebis_status status = check_sender(function, known.sender)) return status;
    if (known.parent != nullptr && (known.parent->was_forked() || !known.parent->execution()))
        return misuse(std::string(function) + ": request.parent must be a call whose handler is running");
    if (known.received == nullptr) return NEBIS_OK;
    nebis_request received{};
    return copy_sized(function, "request.received", known.received, received);
}

nebis_status read_input(const char* function, const nebis_dead_letters* given, nebis_dead_letters& known) {
    if (const nebis_status status = copy_sized(function, "dead_letters", given, known)) return status;
    if (!known.is_running || !known.review || !known.resend)
        return misuse(std::string(function) + ": set all functions of dead_letters");
    return NEBIS_OK;
}

nebis_status read_input(const char* function, const nebis_claim_result* given, nebis_claim_result& known) {
    return copy_sized(function, "result", given, known);
}

nebis_status read_input(const char* function, const nebis_result* given, nebis_result& known) {
    if (const nebis_status status = copy_sized(function, "result", given, known)) return status;
    if ((known.flags & ~std::uint64_t{NEBIS_HTTP_RULES | NEBIS_IGNORE_RETRYABLE_LIST | NEBIS_IGNORE_CLASSIFIER_RETRY |
                                      NEBIS_ROWS_REPAIRED | NEBIS_SAFE_TEXT}) != 0)
        return misuse(std::string(function) + ": result.flags has an unknown flag; zero the struct first");
    if (has_http_rules(known) && (known.response.status < 200 || known.response.status > 599))
        return misuse(std::string(function) + ": with NEBIS_HTTP_RULES, result.response.status must be 200 to 599");
    return NEBIS_OK;
}

std::vector<Header> headers_of(const nebis_header* headers, std::size_t count) {
    std::vector<Header> copied;
    if (headers == nullptr) return copied;
    copied.reserve(count + 1);
    for (const nebis_header& header : std::span(headers, count))
        if (view(header.name) != own_key_header)
            copied.push_back({std::string(view(header.name)), std::string(view(header.value))});
    return copied;
}

Request request_of(const nebis_operation& operation, const nebis_request& from) {
    Request request = content_of(from);
    request.headers = headers_of(from.headers, from.header_count);
    if (!view(from.key).empty()) request.headers.push_back({std::string(own_key_header), std::string(view(from.key))});
    request.parameters = headers_of(from.parameters, from.parameter_count);
    request.principal = view(from.principal);
    request.tenant = view(from.tenant);
    request.request_id = view(from.request_id);
    nebis_request known = from;
    std::string previous_tenant;  // with the accounts of the headers that release 0.8.0 of the starter saw
    if (from.sender != nullptr) {
        const auto sender = sender_of(*from.sender, request.tenant);
        request.sender = sender;
        if ((from.sender->flags & NEBIS_SPRING_ACCOUNT_KEYS) != 0) {
            if (const auto earlier = take_prefixed(*sender->headers, ":earlier:")) {
                previous_tenant = identify::with_spring_accounts(std::string(view(from.previous_tenant)), *earlier);
                known.previous_tenant = {previous_tenant.data(), previous_tenant.size()};
            }
            if (sender->inherited_headers)
                sender->inherited_tenant = identify::with_spring_accounts(request.tenant, *sender->inherited_headers);
            request.tenant = identify::with_spring_accounts(std::move(request.tenant), *sender->headers);
            if (sender->inherited_tenant == request.tenant) sender->inherited_tenant.reset();
        }
        // The program cannot know whether the accounts have changed its caller.
        if (view(from.previous_principal) == request.principal && view(known.previous_tenant) == request.tenant)
            known.flags &= ~std::uint64_t{NEBIS_CALLER_CHANGED};
    }
    request.forms = forms_of(known, request.headers);
    if (const auto parent = from.parent != nullptr ? from.parent->execution() : std::nullopt) {
        runtime::StepCall call{parent->state(), std::string(view(from.item))};
        if (from.step_arguments.data != nullptr) call.arguments = view(from.step_arguments);
        request.step = std::make_shared<const runtime::StepCall>(std::move(call));
    }
    if (const std::string_view saved = view(from.saved_arguments); !saved.empty())
        request.saved = std::make_shared<const runtime::SavedCall>(
            runtime::SavedCall{.saved = {.arguments = std::string(saved)}, .replaces_body = request.arguments});
    if (from.message != nullptr) add_message_forms(request, *from.message, operation);
    return request;
}

std::exception_ptr failure_of(const nebis_result& result, const http::Presentation& presentation, nebis_ending ending) {
    if (result.certainty == NEBIS_DONE) return nullptr;
    runtime::ForeignException facts;
    if (result.response.status != 0) facts.refusal_status = result.response.status;
    facts.refusal_headers = headers_of(result.response.headers, result.response.header_count);
    http::remove_unlisted_credentials(facts.refusal_headers, presentation.replay_headers);
    facts.ignores_retryable_list = (result.flags & NEBIS_IGNORE_RETRYABLE_LIST) != 0;
    facts.ignores_classifier_retry = (result.flags & NEBIS_IGNORE_CLASSIFIER_RETRY) != 0;
    facts.awaits_decision = ending == NEBIS_UNDECIDED;
    facts.failed_step = result.failed_step;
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
        default: break;
    }
    if ((result.flags & NEBIS_SAFE_TEXT) != 0) return std::make_exception_ptr(UnknownWithSafeText(message, facts));
    return as(OutcomeUnknown(message));
}

HandlerResult result_of(const nebis_result& result, const std::shared_ptr<const http::Presentation>& presentation,
                        FirstCaller& first) {
    if (result.certainty != NEBIS_DONE) return {{}, failure_of(result, *presentation)};
    Response response = response_of(result.response);
    if (has_http_rules(result)) {
        try {
            response = first.exchange.emplace(presentation).keep(std::move(response));
        } catch (const NotExecuted&) {
            return {{}, std::current_exception()};
        } catch (const OutcomeUnknown&) {
            return {{}, std::current_exception()};
        }
    } else if (result.not_stored == 0 && std::ranges::any_of(response.headers, base::holds_credentials)) {
        first.headers = response.headers;
        http::remove_unlisted_credentials(response.headers, presentation->replay_headers);
    }
    if (result.not_stored != 0) return {{result.response.status, {}, {}, true}, nullptr};
    return {std::move(response), nullptr};
}

Resolution resolution_of(const nebis_result& result, const std::shared_ptr<const http::Presentation>& presentation) {
    switch (has_http_rules(result) ? nebis_http_certainty(&result.response) : result.certainty) {
        case NEBIS_DONE: {
            FirstCaller nobody;
            return {Resolution::Kind::happened, result_of(result, presentation, nobody).response,
                    (result.flags & NEBIS_ROWS_REPAIRED) != 0};
        }
        case NEBIS_REJECTED: {
            Response refusal = response_of(result.response);
            http::remove_unlisted_credentials(refusal.headers, presentation->replay_headers);
            if (refusal.status == 0) refusal.status = default_refusal_status;
            if (result.exception_types != nullptr && result.exception_types[0] != nullptr)
                runtime::add_refusal_type(refusal, result.exception_types[0]);
            return {Resolution::Kind::refused, std::move(refusal)};
        }
        case NEBIS_NOT_EXECUTED: return {Resolution::Kind::did_not_happen, {}};
        default: return {};
    }
}

}  // namespace nebis::c
