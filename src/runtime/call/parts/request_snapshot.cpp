// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/request_snapshot.hpp"

#include "base/coverage_point.hpp"
#include "base/credential_headers.hpp"
#include "identify/forwarded.hpp"
#include "identify/trace_id.hpp"
#include "payload/privacy/redaction.hpp"
#include "payload/privacy/secrets.hpp"
#include "payload/record_details.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/attempt/stored_response.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

/// A longer path or caller is left out, because a resolver must not be asked about a part of it.
constexpr std::size_t max_detail_bytes = 2048;

/// Returns nothing if the body cannot be redacted.
std::string redacted_body(const OperationState& operation, std::string body, std::string_view content_type) {
    const config::OperationSettings& settings = operation.settings;
    try {
        if (!settings.redact.empty() && !body.empty()) {
            auto cleaned = payload::redacted_json(body, operation.redact, settings.max_request_bytes);
            if (!cleaned) return {};
            body = *std::move(cleaned);
        }
        return settings.redactor.object ? settings.redactor.object->redact(body, content_type) : std::move(body);
    } catch (...) {
        NEBIS_COVER("the redactor threw");
        return {};
    }
}

std::string stored_body(const OperationState& operation, const Request& request, const ExecutionState& execution) {
    std::string body = redacted_body(operation, request.body, request.content_type);
    if (!is_sealed(&execution)) payload::mask_secrets(body);
    return body;
}

std::string evaluate_fields(const OperationState& operation, const Request& request, identify::Body& body) {
    std::string line = payload::start_details();
    for (const auto& [name, expression] : operation.business_fields)
        payload::append_field(line, name,
                              expression.field_value(request, body, operation.identifier.rules().limits,
                                                     operation.redact, operation.settings.scope_header));
    if (!request.forms) return line;
    const std::vector<Header>& given = request.forms->fields;
    std::size_t count = operation.business_fields.size();
    for (auto field = given.begin(); field != given.end(); ++field) {
        const bool repeated = operation.settings.business_fields.contains(field->name) ||
                              std::ranges::find(given, field->name, &Header::name) != field;
        if (!repeated && count++ < payload::max_fields) payload::append_field(line, field->name, field->value);
    }
    return line;
}

bool stores_details(const OperationState& operation) {
    return operation.settings.store_details != config::StoreDetails::never;
}

/// True if the scope is `scope-header`, or if the application passes a token as the principal.
bool caller_is_credential(const config::OperationSettings& settings, const Request& request) {
    return std::ranges::any_of(request.headers, [&](const Header& header) {
        if (request.principal.empty()) return base::equal_ignoring_case(header.name, settings.scope_header);
        const std::string_view value = base::trim(header.value);
        return base::holds_credentials(header) &&
               (value == request.principal || value.ends_with(' ' + request.principal));
    });
}

/// Adds what the trace id does not show; that of a step shows nothing. `line` may be empty, and stays so if there is
/// nothing to add.
void add_details(std::string& line, const config::OperationSettings& settings, const Request& request,
                 const ExecutionState& execution, bool for_steps = false) {
    const auto add = [&](std::string_view name, std::string_view value) {
        if (value.empty()) return;
        if (line.empty()) line = payload::start_details();
        payload::append_detail(line, name, value);
    };
    const Request& received = identify::received_form(request) ? *identify::received_form(request) : request;
    if (received.method.size() + received.path.size() <= max_detail_bytes) {
        add("method", received.method);
        add("path", received.path);
    }
    if (execution.request_id == request.request_id) add("id", request.request_id);
    if (!for_steps && !execution.trace_id.starts_with(identify::hashed_tag)) return;
    if (!for_steps) add("key", execution.key);
    if (settings.scope == Scope::shared) return;
    const bool by_caller = settings.scope == Scope::caller;
    if (request.tenant.size() > max_detail_bytes ||
        (by_caller && (request.principal.size() > max_detail_bytes || caller_is_credential(settings, request))))
        return add("secret", "caller");
    add("tenant", request.tenant);
    if (by_caller) add("caller", request.principal);
}

/// Adds who may get the response, for an operator or a resolver that settles the record. A column that is meant to hold
/// only the request's body stays so.
void add_sender(std::string& line, const OperationState& operation, const Request& request,
                const ExecutionState& execution) {
    const bool has_details = stores_details(operation);
    if (!has_details && operation.settings.store_request && line.empty()) return;
    const auto* const proxied = identify::proxied_form(request);
    const std::string_view marks = proxied && has_details ? std::string_view(proxied->marks) : std::string_view();
    if (execution.binding.empty() && marks.empty()) return;
    if (line.empty()) line = payload::start_details();
    payload::append_binding(line, execution.binding);
    payload::append_detail(line, "marks", marks);
}

/// A receipt's id is stored whatever `store-details` says, because nothing else can close its attempt.
void add_forwarded(std::string& line, const OperationState& operation, const Request& request) {
    const auto* const proxied = identify::proxied_form(request);
    if (!proxied) return;
    for (const auto& [name, value] : proxied->forwarded) {
        if (name == identify::forwarded_key && (value.size() > max_detail_bytes || !stores_details(operation)))
            continue;
        if (line.empty()) line = payload::start_details();
        payload::append_detail(line, "forwarded", std::string(name).append(":").append(value));
    }
}

/// What the callback for abandoned requests gets. It has no credential, nothing that is to be redacted, and no secret
/// unless it is sealed.
std::string saved_request(const OperationState& operation, const Request& request, const ExecutionState& execution) {
    const config::OperationSettings& settings = operation.settings;
    const StepRun::Inherited& inherited = execution.steps->inherited();
    payload::SavedRequest saved{true, execution.key, request, {}, inherited.fields, inherited.details};
    if (!settings.redact.empty() || settings.redactor.object) {
        std::string body = redacted_body(operation, request.body, request.content_type);
        // Redacting also removes whitespace.
        saved.complete =
            body == request.body || body == payload::redacted_json(request.body, {}, settings.max_request_bytes);
        if (!saved.complete) saved.request.body = std::move(body);
    }
    if (saved.complete && request.saved) saved.arguments = request.saved->saved.arguments;
    if (!is_sealed(&execution)) {
        const bool in_body = payload::mask_secrets(saved.request.body);
        const bool in_query = payload::mask_secrets(saved.request.query);
        if (in_body || in_query || payload::mask_secrets(saved.arguments)) {
            saved.complete = false;
            saved.arguments.clear();
        }
    }
    if (request.saved && request.saved->replaces_body) saved.request.body = "{}";
    if (caller_is_credential(settings, request)) {
        saved.complete = false;
        saved.request.principal.clear();
    }
    std::erase_if(saved.request.headers, [&](const Header& header) {
        return base::holds_credentials(header) || base::is_credential_header(header.name) ||
               base::equal_ignoring_case(header.name, settings.scope_header);
    });
    return payload::encode_saved_request(saved);
}

}  // namespace

std::string read_business_fields(const OperationState& operation, const Request& request, identify::Body& body) {
    if (!operation.settings.redactor.object) return evaluate_fields(operation, request, body);
    Request redacted = request;
    redacted.body = redacted_body(operation, std::string(body.bytes()), request.content_type);
    if (body.decoded())
        std::erase_if(redacted.headers,
                      [](const Header& header) { return base::equal_ignoring_case(header.name, "Content-Encoding"); });
    identify::Body parsed(redacted, operation.identifier.rules().limits);
    return evaluate_fields(operation, redacted, parsed);
}

std::string details_for_steps(const OperationState& operation, const Request& request,
                              const ExecutionState& execution) {
    std::string line = payload::start_details();
    const std::size_t start = line.size();
    if (stores_details(operation)) {
        add_details(line, operation.settings, request, execution, true);
    } else if (execution.trace_id.starts_with(identify::hashed_tag)) {
        payload::append_detail(line, "secret", "caller");
    } else {  // only what the request's trace id shows
        add_details(line, operation.settings, {.principal = request.principal, .tenant = request.tenant}, execution,
                    true);
    }
    return line.substr(start);
}

std::string_view RequestSnapshot::with_steps(const OperationState& operation, const Request* request,
                                             const ExecutionState& execution, const RequestHash& hash,
                                             std::string_view journal) {
    if (!complete_) {
        if (!request) return {};
        std::string line = bytes_.empty() ? payload::start_details() : bytes_, saved, body;
        if (const Record* const record = abandoned_record(request)) {
            const auto parts = payload::split_snapshot(*record, payload::read_details(*record).steps);
            line = parts.line.substr(0, parts.line.find("\tsteps="));
            saved = parts.saved;
            body = parts.body;
        } else {
            if (stores_details(operation)) add_details(line, operation.settings, *request, execution);
            if (operation.abandoned.is_open()) saved = saved_request(operation, *request, execution);
            if (operation.settings.store_request) body = stored_body(operation, *request, execution);
        }
        bytes_ = line + saved + body;
        line_size_ = line.size();
        saved_size_ = saved.size();
        complete_ = true;
    }
    payload::StoredSteps steps = execution.steps->stored();
    steps.journal_bytes = journal.size();
    steps.saved_bytes = saved_size_;
    std::string snapshot = bytes_.substr(0, line_size_);
    payload::bind_details(snapshot, hash);
    payload::append_steps(snapshot, steps);
    snapshot.append("\n").append(journal).append(bytes_, line_size_);
    if (rebound_.empty() || rebound_.front() != snapshot) rebound_.push_front(std::move(snapshot));
    return rebound_.front();
}

std::string_view RequestSnapshot::for_claim(const OperationState& operation, const Request* request,
                                            const ExecutionState& execution, const RequestHash& hash,
                                            std::string_view journal) {
    if (execution.steps) return with_steps(operation, request, execution, hash, journal);
    const std::string_view plain = without_steps(operation, request, execution, hash);
    if (execution.claimed_provider_key.empty()) return plain;
    const std::size_t line_size = has_details_ ? payload::details_size(plain, hash) : 0;
    std::string snapshot = line_size > 0 ? std::string(plain.substr(0, line_size - 1)) : payload::start_details();
    payload::bind_details(snapshot, hash);
    payload::append_detail(snapshot, "provider", execution.claimed_provider_key);
    snapshot.append("\n").append(plain.substr(line_size));
    if (rebound_.empty() || rebound_.front() != snapshot) rebound_.push_front(std::move(snapshot));
    return rebound_.front();
}

std::string_view RequestSnapshot::without_steps(const OperationState& operation, const Request* request,
                                                const ExecutionState& execution, const RequestHash& hash) {
    if (complete_) {
        if (!has_details_ || payload::starts_with_details(bytes_, hash)) return bytes_;
        std::string& copy = rebound_.emplace_front(bytes_);
        payload::bind_details(copy, hash);
        return copy;
    }
    if (!request) return {};
    // The step is repeated if memory runs out. Details that are then added twice read the same.
    if (!request->step && stores_details(operation)) add_details(bytes_, operation.settings, *request, execution);
    if (!request->step) add_sender(bytes_, operation, *request, execution);
    add_forwarded(bytes_, operation, *request);
    if (execution.marks_writes) {
        if (bytes_.empty()) bytes_ = payload::start_details();
        payload::append_detail(bytes_, "writes", "marked");
    }
    std::string body;
    if (operation.settings.store_request) body = stored_body(operation, *request, execution);
    if (bytes_.empty() && body.starts_with(payload::details_mark)) bytes_ = payload::start_details();
    has_details_ = !bytes_.empty();
    if (has_details_) {
        payload::bind_details(bytes_, hash);
        bytes_.reserve(bytes_.size() + 1 + body.size());
        bytes_.push_back('\n');
        bytes_ += body;
    } else if (!body.empty()) {
        bytes_ = std::move(body);
    }
    complete_ = true;
    return bytes_;
}

}  // namespace nebis::runtime
