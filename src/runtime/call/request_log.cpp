// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/request_log.hpp"

#include "base/coverage_point.hpp"
#include "base/credential_headers.hpp"
#include "base/detailed_rejection.hpp"
#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "identify/request_forms.hpp"
#include "runtime/attempt/foreign_exception.hpp"
#include "runtime/attempt/step_run.hpp"
#include "telemetry/settle_hint.hpp"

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

bool is_callback_waiting(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const CallbackWaits&) {
        return true;
    } catch (...) {
        return false;
    }
}

/// The program that has reported it also throws it to its own caller, which decides whether it is worth a warning.
bool is_reported_by_host(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const ForeignException&) {
        return true;
    } catch (...) {
        return false;
    }
}

/// Its text is the body of a response, which does not belong in a log.
bool is_rolled_back_response(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const base::DetailedRejection& refusal) {
        return !refusal.headers().empty() && refusal.headers().back().name == base::rolled_back_header;
    } catch (...) {
        return false;
    }
}

/// Writes lines about one call, with the fields that identify its record and its request.
class RequestLines {
public:
    /// `record` is the record as last read, or null.
    RequestLines(const CallContext& context, const Record* record, std::string_view request_id) noexcept
        : ctx_(context), record_(record), request_id_(request_id) {}

    void exception(const std::exception_ptr& failure, const AttemptResult& result) const {
        if (abandoned_record(ctx_.request) && is_callback_waiting(failure)) return;
        if (is_rolled_back_response(failure)) return;
        const bool unknown = result.thrown_as() == RecordStatus::unknown && !ctx_.execution.steps;
        const bool needs_operator = unknown && (ctx_.settings().on_unknown != OnUnknown::retry || result.holds_key());
        telemetry::Event event{.level = needs_operator ? telemetry::Level::error : telemetry::Level::warn,
                               .message = "the handler threw an exception",
                               .outcome = to_string(result.thrown_as())};
        if (result.thrown_as() == RecordStatus::unknown && !unknown) event.outcome = "UNFINISHED";
        const bool reaches_application = result.thrown_as() == RecordStatus::fail && is_reported_by_host(failure);
        if (result.thrown_as() == RecordStatus::rejected || reaches_application) event.level = telemetry::Level::info;
        if (result.thrown_as() == RecordStatus::rejected && ctx_.execution.steps &&
            classify(ctx_.settings(), failure).status == RecordStatus::unknown)
            event = {.level = telemetry::Level::warn,
                     .message = "a request has ended as refused after one of its steps failed",
                     .outcome = event.outcome};
        if (result.overruled()) event.message = "the result of a handler was withheld, and its request has not ended";
        if (!(unknown ? ctx_.operation->unknown_exception_lines : ctx_.operation->exception_lines).admit(event)) return;
        base::Thrown thrown = describe_any(failure);
        event.error_kind = thrown.type;
        // A host names no type if its handler returned.
        if (thrown.type.empty() && result.thrown_as() == RecordStatus::fail) {
            event.level = telemetry::Level::info;
            event.message = "the handler had no effect, so a retry runs it again";
        }
        // The gateway has no handler. It reports what its upstream did with these words.
        if (thrown.type.starts_with("nebis::") && thrown.text.starts_with("the upstream "))
            event.message =
                unknown ? "the upstream failed after the request was sent" : "the upstream did not execute the request";
        thrown.text = shown_text(ctx_, thrown);
        event.detail = thrown.text;
        if (needs_operator) event.hint = telemetry::settle_hint;
        if (needs_operator && !thrown.type.starts_with("nebis::") && !is_reported_by_host(failure))
            event.hint =
                "settle it on the dashboard, or with `nebis records settle`; if this exception proves that nothing "
                "has happened, list it in final-exceptions";
        if (result.from_inner_call() && unknown)
            event.hint =
                "the exception came from a protected call inside the handler, so it says nothing about this "
                "effect; if nothing has happened, catch it and throw a new nebis::NotExecuted";
        write(event);
    }

    void error(telemetry::LogLimit& limit, telemetry::Event event, const Error* cause) const {
        if (!limit.admit(event)) return;
        const std::string detail = cause ? cause->text() : std::string();
        if (cause) event.error_kind = to_string(cause->kind());
        event.detail = detail;
        write(event);
    }

private:
    void write(telemetry::Event event) const {
        const std::string key_hash = ctx_.keyed ? telemetry::key_hash(ctx_.execution.trace_id) : "";
        event.operation = *ctx_.operation->name;
        event.key_hash = key_hash;
        event.store = ctx_.store().data_source();
        event.request_id = request_id_;
        const std::uint64_t own = ctx_.execution.version.load(std::memory_order_relaxed);
        if (!event.version && own != 0) event.version = own;
        if (!event.version && record_) event.version = record_->version;
        ctx_.engine->telemetry->log->write(event);
    }

    const CallContext& ctx_;
    const Record* const record_;
    const std::string_view request_id_;
};

}  // namespace

base::Thrown describe_any(const std::exception_ptr& failure) {
    base::Thrown thrown = base::describe(failure);
    try {
        std::rethrow_exception(failure);
    } catch (const ForeignException& foreign) {
        thrown.type = foreign.types.empty() ? std::string() : foreign.types.front();
        return thrown;
    } catch (...) {
        return thrown;
    }
}

std::string shown_text(const CallContext& context, const base::Thrown& thrown) {
    const Request* const request = context.request;
    // The gateway has no handler, so its texts are Nebis's own.
    const bool is_own = thrown.is_own || (request && identify::proxied_form(*request));
    if (!is_own && !context.engine->settings.log.exception_text) return {};
    std::string text = thrown.text;
    if (request) {
        hide(text, request->body, "[body]");
        for (const Header& header : request->headers)
            if (base::holds_credentials(header)) hide(text, header.value, "[credentials]");
    }
    hide(text, context.execution.key, "[key]");
    if (request) hide_body_parts(text, request->body);
    return text;
}

void log_answer(const CallContext& context, const AttemptResult& result, const AnswerBuilder& answers,
                Answer& answer) noexcept {
    const std::exception_ptr& failure = result.thrown() ? result.thrown() : answer.failure;
    const bool unknown = answer.outcome == Outcome::outcome_unknown || answer.outcome == Outcome::fenced_off;
    const bool unavailable = answer.outcome == Outcome::unavailable;
    if (!failure && !unknown && !unavailable && !answers.store_failed()) return;
    try {
        // A request without a key has no derived id, and its client must get the one that is logged.
        if (answer.request_id.empty()) answer.request_id = base::to_hex(context.execution.owner.bytes);
        const RequestLines lines(context, answers.record(), answer.request_id);
        // A commit that was in doubt may turn out to have happened.
        const bool has_failed = answer.outcome != Outcome::replayed || (result.thrown() && !result.overruled());
        if (failure && has_failed) lines.exception(failure, result);
        if (result.overruled() && !answers.store_failed()) return;
        const std::optional<Error>& cause = answer.error && unavailable ? answer.error : answers.error();
        const Error* const error = cause ? &*cause : nullptr;
        telemetry::Event event{.level = telemetry::Level::warn, .outcome = to_string(answer.outcome)};
        if (answer.fencing_token != 0) event.version = answer.fencing_token;
        if (unknown) {
            event.message = answer.outcome == Outcome::fenced_off
                                ? "an attempt lost its record to another one; its result was not recorded"
                                : "the outcome of a request is unknown";
            if (answer.outcome == Outcome::outcome_unknown) event.hint = telemetry::settle_hint;
            lines.error(context.operation->unknown_lines, event, error);
        } else if (unavailable) {
            event.level = telemetry::Level::error;
            event.message = error && error->kind() == ErrorKind::corrupt
                                ? "a record is damaged; the request was refused"
                                : "a request could not be served";
            lines.error(context.operation->store_lines, event, error);
        } else if (answers.store_failed()) {
            event.message = answer.unprotected ? "a store failed; the request ran without protection"
                            : !answer.recorded ? "a store failed; the result is not recorded yet"
                                               : "a store failed; the request was still answered";
            lines.error(context.operation->store_lines, event, error);
        }
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("no memory for a log line");
    }
}

void log_missing_response(const CallContext& context, const Record& record) {
    RequestLines(context, &record, context.execution.request_id)
        .error(context.operation->store_lines,
               {.level = telemetry::Level::error,
                .message = "a finished record has no response; the request was answered as done, not stored",
                .version = record.version},
               nullptr);
}

void log_expired_unknown(const CallContext& context, const BeginOutcome& taken) {
    context.engine->telemetry->log->write(
        {.level = telemetry::Level::warn,
         .message = "an unknown outcome was never settled, and its request runs again: at-least-once",
         .operation = *context.operation->name,
         .outcome = to_string(RecordStatus::unknown),
         .key_hash = telemetry::key_hash(context.execution.trace_id),
         .attempt = taken.attempts,
         .version = taken.version,
         .store = context.store().data_source(),
         .detail = "unknown-retention has expired"});
}

void log_suspected_noise(EngineContext& engine, const OperationState& operation, const std::string& pointer) {
    engine.telemetry->log->write(
        {.level = telemetry::Level::warn,
         .message = "two requests differ only in a field that looks like noise, so they count as different",
         .operation = *operation.name,
         .detail = "the field is " + pointer,
         .hint = "if they are retries of one request, add the field to operations." + *operation.name + ".noise"});
}

}  // namespace nebis::runtime
