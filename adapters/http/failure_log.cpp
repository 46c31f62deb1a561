// SPDX-License-Identifier: Apache-2.0
#include "failure_log.hpp"

#include "base/credential_headers.hpp"
#include "base/exception_info.hpp"
#include "telemetry/telemetry.hpp"

#include <new>

namespace nebis::http {
namespace {

/// Exceptions of parsers and token checks often quote their input.
void redact(std::string& text, std::string_view secret, std::string_view placeholder) {
    constexpr std::size_t shortest = 8;  // shorter texts also occur by chance
    if (secret.size() < shortest) return;
    for (auto at = text.find(secret); at != std::string::npos; at = text.find(secret, at + placeholder.size()))
        text.replace(at, secret.size(), placeholder);
}

void redact_request(std::string& text, const Request& request) {
    redact(text, request.body, "[body]");
    for (const Header& header : request.headers) {
        if (!base::holds_credentials(header)) continue;
        const std::string_view value = header.value;
        redact(text, value, "[credentials]");
        redact(text, value.substr(value.find(' ') + 1), "[credentials]");  // without "Bearer "
    }
}

}  // namespace

FailureLog::FailureLog(const Engine& engine, telemetry::Level level, std::string_view message)
    : engine_(engine), level_(level), message_(message) {}

void FailureLog::write(std::string_view route, std::string_view request_id, std::string_view detail) const noexcept {
    telemetry::Event event{
        .level = level_, .message = message_, .operation = route, .request_id = request_id, .detail = detail};
    if (limit_.admit(event)) telemetry::log_of(engine_).log.write(event);
}

void FailureLog::write(std::string_view route, std::string_view request_id, const Request& request,
                       const std::exception_ptr& failure) const noexcept {
    telemetry::Event event{.level = level_, .message = message_, .operation = route, .request_id = request_id};
    if (!limit_.admit(event)) return;
    const telemetry::EngineLog target = telemetry::log_of(engine_);
    base::Thrown thrown;
    try {
        thrown = base::describe(failure);
        redact_request(thrown.text, request);
    } catch (const std::bad_alloc&) {
        thrown.text.clear();
    }
    event.error_kind = thrown.type;
    if (thrown.is_own || target.exception_text) event.detail = thrown.text;
    target.log.write(event);
}

}  // namespace nebis::http
