// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "telemetry/step_problem.hpp"

#include <exception>
#include <optional>
#include <string>
#include <string_view>

/// Chooses the problem and the delay for an answer without a response. Each protocol presents them in its own way.
namespace nebis::remote {

struct ChosenProblem {
    std::string word;       ///< a type of docs/reference/problems.md
    std::string text = {};  ///< written for callers; empty: the protocol's own text for this type
    std::optional<std::chrono::milliseconds> retry_after = {};  ///< empty: a retry does not help for now; 0: soon
    int status = 0;                                             ///< for "rejected": the HTTP status of the refusal
};

/// Says whether a protocol has a problem type of this name, beyond those that all share.
using IsProblemType = bool (*)(std::string_view code);

inline std::string_view word_of(ErrorKind kind) noexcept {
    switch (kind) {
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

inline std::string_view word_of(const Error& error, IsProblemType is_own_type) {
    const std::string& code = error.code();
    if (code == "request-too-large") return "body-too-large";
    if (code == "scheme-unknown") return "unavailable";  // a retry may reach an instance of the later release
    for (const std::string_view word :
         {"key-missing", "key-invalid", "body-invalid", "body-too-large", "caller-missing", "token-unknown",
          "token-forged", "token-foreign", "token-expired", "too-many-new-keys", "other-credential"})
        if (code == word) return word;
    return is_own_type && is_own_type(code) ? std::string_view(code) : word_of(error.kind());
}

inline ChosenProblem choose_problem(const Error& error, std::chrono::milliseconds delay, IsProblemType is_own_type) {
    ChosenProblem problem{std::string(word_of(error, is_own_type)), error.message()};
    for (const std::string_view temporary : {"unavailable", "overloaded", "too-many-new-keys", "unfinished"})
        if (problem.word == temporary) problem.retry_after = delay;
    return problem;
}

inline ChosenProblem choose_problem(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const Rejected& refusal) {
        return {"rejected", refusal.what(), {}, refusal.status()};
    } catch (const NotExecuted&) {
        return {"not-executed", {}, std::chrono::milliseconds(0)};
    } catch (const RepeatSubmitException& repeat) {
        return {"not-accepted", {}, std::chrono::milliseconds(repeat.retry_after_millis())};
    } catch (const OutcomeUnknown&) {
        return {"outcome-unknown"};
    } catch (...) {
        return {"handler-failed"};
    }
}

inline ChosenProblem choose_for_outage(const Answer& answer) {
    if (!answer.error) return {"unavailable", answer.message, answer.retry_after};
    const std::string_view word = word_of(answer.error->kind());
    // An unavailable store is never the client's fault.
    if (word == "bad-request") return {"unavailable", answer.error->message(), answer.retry_after};
    ChosenProblem problem = choose_problem(*answer.error, answer.retry_after, nullptr);
    // A store that refuses the login, as during a password change, is an outage to the client.
    if (problem.word == "misconfigured" && !answer.handler_ran)
        return {"unavailable", answer.message, answer.retry_after};
    return problem;
}

inline ChosenProblem choose_problem(const Answer& answer, IsProblemType is_own_type = nullptr) {
    const auto delay = answer.retry_after;
    if (telemetry::step_problem_of(answer) == "unfinished") return {"unfinished", answer.error->message(), delay};
    if (telemetry::step_problem_of(answer) == "stopped") return {"stopped", answer.error->message()};
    switch (answer.outcome) {
        case Outcome::fresh:
        case Outcome::replayed:
            if (answer.rejected)
                return {"rejected", answer.response.tombstone ? "" : answer.response.body, {}, answer.response.status};
            if (!answer.failure) return {"done-not-stored"};
            // With an error, the exception came from a protected call inside the handler and says nothing about this
            // one.
            if (answer.error) return {"outcome-unknown"};
            if (!answer.left_open) return choose_problem(answer.failure);
            return delay.count() > 0 ? ChosenProblem{"unfinished", {}, delay} : ChosenProblem{"outcome-unknown"};
        case Outcome::in_progress: return {"in-progress", answer.message, delay};
        case Outcome::mismatch: return {"mismatch", answer.message};
        case Outcome::outcome_unknown:  // it has a delay while it is being resolved
            return {"outcome-unknown", answer.message, delay.count() > 0 ? std::optional(delay) : std::nullopt};
        case Outcome::duplicate: return {"duplicate", answer.message};
        case Outcome::fenced_off: return {"fenced-off", answer.message, delay};
        case Outcome::unavailable: return choose_for_outage(answer);
        case Outcome::refused: break;
    }
    return answer.error ? choose_problem(*answer.error, delay, is_own_type)
                        : ChosenProblem{"bad-request", answer.message};
}

}  // namespace nebis::remote
