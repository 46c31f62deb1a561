// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/utf8.hpp"
#include "base/rules/route_rules.hpp"
#include "nebis/engine.hpp"
#include "problem_choice.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <string>
#include <string_view>

/// What the gRPC and CoAP adapters share.
namespace nebis::remote {

/// Registers an operation whose duplicates wait for the first result, unless the policy says otherwise.
inline Operation register_waiting(const Engine& engine, const Policy& policy, const Handler& handler) {
    if (base::leaves_key_unstated(engine, policy))
        throw IdempotentException(
            Error(ErrorKind::misconfigured,
                  "operation '" + policy.operation +
                      "' names no key, so a second equal request without one would report a success and do nothing",
                  {},
                  "name the client's key or a field in the policy; if equal requests without a key are always repeats, "
                  "set `key-rule: automatic` for the operation, which keeps the records"));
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

inline std::string standard_text(std::string_view word) {
    if (word == "rejected") return "The request was rejected.";
    if (word == "done-not-stored") return not_stored().text;
    if (word == "not-executed") return "The request was not executed; try again.";
    if (word == "not-accepted") return "The request is not accepted now; try again later.";
    if (word == "outcome-unknown") return "It is not known whether this request took effect.";
    if (word == "unfinished") return "The request has stopped part-way. Retry with the same key to continue it.";
    if (word == "handler-failed") return "The application failed. Retry with the same key to get the current status.";
    return {};
}

inline Problem problem_of(const Answer& answer) {
    ChosenProblem chosen = choose_problem(answer);
    if (chosen.text.empty()) chosen.text = standard_text(chosen.word);
    if (chosen.retry_after && chosen.retry_after->count() <= 0) chosen.retry_after = std::chrono::seconds(1);
    return {std::move(chosen.word), std::move(chosen.text), chosen.retry_after.value_or(std::chrono::milliseconds(0)),
            chosen.status};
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
