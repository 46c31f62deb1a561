// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/utf8.hpp"
#include "nebis/engine.hpp"
#include "telemetry/step_problem.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <string>
#include <string_view>

/// What the gRPC and CoAP adapters share.
namespace nebis::remote {

/// Registers an operation whose duplicates wait for the first result, unless the policy says otherwise.
inline Operation register_waiting(const Engine& engine, const Policy& policy, const Handler& handler) {
    if (policy.on_duplicate) return engine.operation(policy, handler).value();
    Policy waiting = policy;
    waiting.on_duplicate = OnDuplicate::wait;
    if (!waiting.wait) waiting.wait = std::chrono::seconds(60);
    if (auto operation = engine.operation(waiting, handler)) return *std::move(operation);
    return engine.operation(policy, handler).value();  // `mode: mark` has no result to wait for
}

/// Why a caller gets no response from the handler. `word` is a type of docs/reference/problems.md.
struct Problem {
    std::string word;
    std::string text;
    std::chrono::milliseconds retry_after{0};  ///< 0: a retry does not help for now
    int status = 0;                            ///< for "rejected": the HTTP status of the refusal
};

/// True if `answer.response` holds a response for the caller. If not, see `problem_of`.
inline bool has_response(const Answer& answer) {
    const bool replayed = answer.outcome == Outcome::replayed;
    if (answer.failure || answer.rejected || (replayed && answer.response.tombstone)) return false;
    return answer.outcome == Outcome::fresh || replayed || answer.produced;
}

inline Problem not_stored() {
    return {"done-not-stored", "This request has completed, but its response is not stored."};
}

/// Shows only texts that were written for callers.
inline Problem problem_of(const std::exception_ptr& failure) {
    using std::chrono::milliseconds;
    try {
        std::rethrow_exception(failure);
    } catch (const Rejected& refusal) {
        return {"rejected", refusal.what(), {}, refusal.status()};
    } catch (const NotExecuted&) {
        return {"not-executed", "The request was not executed; try again.", milliseconds(1000)};
    } catch (const RepeatSubmitException& repeat) {
        const milliseconds delay(repeat.retry_after_millis() > 0 ? repeat.retry_after_millis() : 1000);
        return {"not-accepted", "The request is not accepted now; try again later.", delay};
    } catch (const OutcomeUnknown&) {
        return {"outcome-unknown", "It is not known whether this request took effect."};
    } catch (...) {
        return {"handler-failed", "The application failed. Retry with the same key to get the current status."};
    }
}

inline std::string_view word_of(const Error& error) {
    const std::string& code = error.code();
    if (code == "request-too-large") return "body-too-large";
    if (code == "scheme-unknown") return "unavailable";  // a retry may reach an instance of the later release
    for (const std::string_view word :
         {"key-missing", "key-invalid", "body-invalid", "body-too-large", "caller-missing", "token-unknown",
          "token-forged", "token-foreign", "token-expired", "too-many-new-keys", "other-credential"})
        if (code == word) return word;
    switch (error.kind()) {
        case ErrorKind::rejected_input: return "bad-request";
        case ErrorKind::unavailable:
        case ErrorKind::maybe_applied: return "unavailable";
        case ErrorKind::overloaded: return "overloaded";
        case ErrorKind::misconfigured:
        case ErrorKind::unsupported: return "misconfigured";
        case ErrorKind::corrupt: return "corrupt";
        case ErrorKind::internal: break;
    }
    return "internal";
}

inline Problem problem_of(const Answer& answer) {
    const auto delay = answer.retry_after.count() > 0 ? answer.retry_after : std::chrono::milliseconds(1000);
    if (telemetry::step_problem_of(answer) == "unfinished") return {"unfinished", answer.error->message(), delay};
    if (telemetry::step_problem_of(answer) == "stopped") return {"stopped", answer.error->message()};
    switch (answer.outcome) {
        case Outcome::fresh:
        case Outcome::replayed:
            if (answer.rejected) {
                const Response& refusal = answer.response;
                const bool has_text = !refusal.tombstone && !refusal.body.empty();
                return {"rejected", has_text ? refusal.body : "The request was rejected.", {}, refusal.status};
            }
            if (!answer.failure) return not_stored();
            // With an error, the exception came from a protected call inside the handler and says nothing about this
            // one.
            return problem_of(answer.error ? std::make_exception_ptr(OutcomeUnknown("")) : answer.failure);
        case Outcome::in_progress: return {"in-progress", answer.message, delay};
        case Outcome::mismatch: return {"mismatch", answer.message};
        case Outcome::outcome_unknown: return {"outcome-unknown", answer.message, answer.retry_after};
        case Outcome::duplicate: return {"duplicate", answer.message};
        case Outcome::fenced_off: return {"fenced-off", answer.message, delay};
        case Outcome::unavailable:
        case Outcome::refused: break;
    }
    if (!answer.error) return {"unavailable", answer.message, delay};
    Problem problem{std::string(word_of(*answer.error)), answer.error->message()};
    if (answer.outcome == Outcome::unavailable && problem.word == "bad-request") problem.word = "unavailable";
    // A store that refuses the login, as during a password change, is an outage to the client.
    if (answer.outcome == Outcome::unavailable && problem.word == "misconfigured" && !answer.handler_ran)
        problem = {"unavailable", answer.message};
    if (problem.word == "unavailable" || problem.word == "overloaded" || problem.word == "too-many-new-keys")
        problem.retry_after = delay;
    return problem;
}

/// Returns at most `limit` bytes of `text` as valid UTF-8. Other bytes become '?'.
inline std::string shortened(std::string_view text, std::size_t limit) {
    std::string out;
    while (!text.empty()) {
        const std::size_t length = base::utf8_sequence(text);
        const std::string_view piece = length == 0 ? "?" : text.substr(0, length);
        if (out.size() + piece.size() > limit) break;
        out += piece;
        text.remove_prefix(piece.size());
    }
    return out;
}

}  // namespace nebis::remote
