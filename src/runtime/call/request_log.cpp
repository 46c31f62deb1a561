// SPDX-License-Identifier: Apache-2.0
// The log lines about single requests: handler exceptions, unknown outcomes, store errors, unscoped credentials.
#include "base/coverage_point.hpp"
#include "base/credential_headers.hpp"
#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "runtime/call/call.hpp"

#include <cctype>
#include <unordered_map>
#include <utility>

namespace nebis::runtime {
namespace {

/// Replaces `secret` in an exception's text. A short one counts only as a whole word: the key "1" is not in "1024".
void hide(std::string& text, std::string_view secret, std::string_view placeholder) {
    constexpr std::size_t unmistakable = 8;
    if (secret.empty()) return;
    const auto in_word = [&](std::size_t at) {
        return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
    };
    std::string hidden;
    std::size_t copied = 0;
    for (std::size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at + secret.size())) {
        if (secret.size() < unmistakable && ((at > 0 && in_word(at - 1)) || in_word(at + secret.size()))) continue;
        hidden.append(text, copied, at - copied).append(placeholder);
        copied = at + secret.size();
    }
    if (copied > 0) text = std::move(hidden.append(text, copied));
}

/// Replaces every run of 12 or more bytes that also occurs in the body: databases quote values in their errors, often
/// cut short. Reads the body once.
void hide_body_parts(std::string& text, std::string_view body) {
    constexpr std::size_t run = 12;
    if (text.size() > telemetry::longest_line) text.resize(telemetry::longest_line);
    const std::string_view whole = text;
    std::unordered_map<std::string_view, bool> in_body;
    for (std::size_t at = 0; at + run <= whole.size(); ++at) in_body.emplace(whole.substr(at, run), false);
    if (in_body.empty()) return;
    for (std::size_t at = 0; at + run <= body.size(); ++at)
        if (const auto found = in_body.find(body.substr(at, run)); found != in_body.end()) found->second = true;
    std::string hidden;
    std::size_t hidden_until = 0;
    for (std::size_t at = 0; at < whole.size(); ++at) {
        if (at + run <= whole.size() && in_body.at(whole.substr(at, run))) {
            if (at >= hidden_until) hidden.append("[body]");
            hidden_until = at + run;
        }
        if (at >= hidden_until) hidden.push_back(whole[at]);
    }
    text = std::move(hidden);
}

}  // namespace

void Call::warn_of_credentials(EngineContext& services, OperationState& operation, const Request& request) {
    const auto header = std::ranges::find_if(request.headers, base::holds_credentials);
    if (header == request.headers.end() || !operation.watches_credentials.exchange(false)) return;
    services.telemetry->log->write(
        {.level = telemetry::Level::warn,
         .message = "a request has credentials but no principal, so callers who use the same key share one answer",
         .operation = *operation.name,
         .detail = "the request has the header " + header->name,
         .hint = "set the request's principal, or name the header that identifies the caller, such as "
                 "`scope-header: Authorization`; set `scope: public` if callers are meant to share keys"});
}

void Call::warn_of_noise(EngineContext& services, const OperationState& operation, const std::string& pointer) {
    services.telemetry->log->write(
        {.level = telemetry::Level::warn,
         .message = "two requests differ only in a field that looks like noise, so they count as different",
         .operation = *operation.name,
         .detail = "the field is " + pointer,
         .hint = "if they are retries of one request, add the field to operations." + *operation.name + ".noise"});
}

/// Adds what leads to the record and to the request.
void Call::log_request(telemetry::Event event, std::string_view request_id) const {
    const std::string key_hash = keyed_ ? telemetry::key_hash(execution_.trace_id) : "";
    event.operation = *operation_->name;
    event.key_hash = key_hash;
    event.store = home_->store->data_source();
    event.request_id = request_id;
    const std::uint64_t own = execution_.version.load(std::memory_order_relaxed);
    if (!event.version && own != 0) event.version = own;
    if (!event.version && record_) event.version = record_->version;
    services_->telemetry->log->write(event);
}

void Call::log_exception(const std::exception_ptr& failure, std::string_view request_id) const {
    const bool unknown = thrown_as_ == RecordStatus::unknown;
    telemetry::Event event{.level = unknown ? telemetry::Level::error : telemetry::Level::warn,
                           .message = "the handler threw an exception",
                           .outcome = to_string(thrown_as_)};
    if (thrown_as_ == RecordStatus::rejected) event.level = telemetry::Level::info;
    if (!(unknown ? operation_->unknown_exception_lines : operation_->exception_lines).admit(event)) return;
    base::Thrown thrown = base::describe(failure);
    event.error_kind = thrown.type;
    if (services_->settings.log.exception_text) {
        if (request_) {
            hide(thrown.text, request_->body, "[body]");
            for (const Header& header : request_->headers)
                if (base::holds_credentials(header)) hide(thrown.text, header.value, "[credentials]");
        }
        hide(thrown.text, execution_.key, "[key]");
        if (request_) hide_body_parts(thrown.text, request_->body);
        event.detail = thrown.text;
    }
    if (inner_failure_ && unknown)
        event.hint =
            "the exception came from a protected call inside the handler, so it says nothing about this "
            "effect; if nothing has happened, catch it and throw a new nebis::NotExecuted";
    log_request(event, request_id);
}

void Call::log_error(telemetry::LogLimit& limit, telemetry::Event event, const Error* error,
                     std::string_view request_id) const {
    if (!limit.admit(event)) return;
    const std::string detail = error ? error->text() : std::string();
    if (error) event.error_kind = to_string(error->kind());
    event.detail = detail;
    log_request(event, request_id);
}

void Call::report(Answer& answer) const noexcept {
    const std::exception_ptr& failure = thrown_ ? thrown_ : answer.failure;
    const bool unknown = answer.outcome == Outcome::outcome_unknown || answer.outcome == Outcome::fenced_off;
    const bool unavailable = answer.outcome == Outcome::unavailable;
    if (!failure && !unknown && !unavailable && !store_failed_) return;
    try {
        // A request without a key has no derived id, and its client must get the one that is logged.
        if (answer.request_id.empty()) answer.request_id = base::to_hex(execution_.owner.bytes);
        if (failure) log_exception(failure, answer.request_id);
        const Error* const error = answer.error && unavailable ? &*answer.error : error_ ? &*error_ : nullptr;
        telemetry::Event event{.level = telemetry::Level::warn, .outcome = to_string(answer.outcome)};
        if (answer.fencing_token != 0) event.version = answer.fencing_token;
        if (unknown) {
            event.message = answer.outcome == Outcome::fenced_off
                                ? "an attempt lost its record to another one; its result was not recorded"
                                : "the outcome of a request is unknown";
            log_error(operation_->unknown_lines, event, error, answer.request_id);
        } else if (unavailable) {
            event.level = telemetry::Level::error;
            event.message = error && error->kind() == ErrorKind::corrupt
                                ? "a record is damaged; the request was refused"
                                : "a request could not be served";
            log_error(operation_->store_lines, event, error, answer.request_id);
        } else if (store_failed_) {
            event.message = answer.unprotected ? "a store failed; the request ran without protection"
                            : !answer.recorded ? "a store failed; the result is not recorded yet"
                                               : "a store failed; the request was answered all the same";
            log_error(operation_->store_lines, event, error, answer.request_id);
        }
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("no memory for a log line");
    }
}

}  // namespace nebis::runtime
