// SPDX-License-Identifier: Apache-2.0
#include "nebis/fallible.hpp"

#include "base/digest.hpp"
#include "base/exception_info.hpp"

#include <algorithm>

namespace nebis {
namespace {

// These texts are stored.
constexpr std::string_view plain_error_prefix = "returned error: ";
constexpr std::string_view encoded_error_prefix = "returned error in base64url: ";

using ErrorFields = std::tuple<ErrorKind, std::string, std::string, std::string, std::string>;
using ErrorCodeFields = std::pair<std::string, int>;

}  // namespace

std::string ErrorCodec<Error>::encode(const Error& error) {
    return Codec<ErrorFields>::encode({error.kind(), error.message(), error.detail(), error.hint(), error.code()});
}

std::optional<Error> ErrorCodec<Error>::decode(std::string_view bytes) {
    const auto fields = Codec<ErrorFields>::decode(bytes);
    if (!fields) return std::nullopt;
    const auto& [kind, message, detail, hint, code] = *fields;
    return Error(kind, message, detail, hint).with_code(code);
}

std::string ErrorCodec<std::error_code>::encode(const std::error_code& error) {
    return Codec<ErrorCodeFields>::encode({error.category().name(), error.value()});
}

std::optional<std::error_code> ErrorCodec<std::error_code>::decode(std::string_view bytes) {
    const auto fields = Codec<ErrorCodeFields>::decode(bytes);
    for (const std::error_category* category : {&std::generic_category(), &std::system_category()})
        if (fields && fields->first == category->name()) return std::error_code(fields->second, *category);
    return std::nullopt;
}

void detail::throw_returned_error(Certainty meaning, std::string_view bytes) {
    // An exception's text ends at a NUL byte.
    const std::string text = bytes.find('\0') == bytes.npos
                                 ? std::string(plain_error_prefix).append(bytes)
                                 : std::string(encoded_error_prefix) + base::to_base64url(bytes);
    switch (meaning) {
        case Certainty::done:
        case Certainty::rejected: throw Rejected(text);
        case Certainty::not_executed: throw NotExecuted(text);
        case Certainty::unknown: throw OutcomeUnknown(text);
        case Certainty::unlisted: break;
    }
    throw std::runtime_error(text);
}

std::optional<std::string> detail::returned_error_in(const Answer& answer) {
    if (!answer.failure && !answer.rejected) return std::nullopt;
    const std::string text = answer.failure ? base::describe(answer.failure).text : answer.response.body;
    if (text.starts_with(plain_error_prefix)) return text.substr(plain_error_prefix.size());
    std::string bytes;
    if (text.starts_with(encoded_error_prefix) && base::from_base64url(text.substr(encoded_error_prefix.size()), bytes))
        return bytes;
    return std::nullopt;
}

std::optional<Error> detail::engine_error_in(const Answer& answer) {
    // Another attempt may have had the effect, so only `unavailable` may say that nothing was applied.
    const auto error = [&](ErrorKind kind, const char* code) {
        return Error(kind, answer.message.empty() ? code : answer.message).with_code(code);
    };
    switch (answer.outcome) {
        case Outcome::in_progress: return error(ErrorKind::maybe_applied, "in-progress");
        case Outcome::outcome_unknown: return error(ErrorKind::maybe_applied, "outcome-unknown");
        case Outcome::fenced_off: return error(ErrorKind::maybe_applied, "fenced-off");
        case Outcome::duplicate: return error(ErrorKind::rejected_input, "duplicate");
        case Outcome::mismatch: return error(ErrorKind::rejected_input, "mismatch");
        case Outcome::unavailable:
        case Outcome::refused: return answer.error;
        case Outcome::fresh:
        case Outcome::replayed: break;
    }
    try {
        throw_for(answer);
    } catch (const IdempotentException& exception) {  // a step has kept the request from ending
        return answer.error.value_or(exception.error());
    } catch (...) {
        return std::nullopt;
    }
}

}  // namespace nebis
