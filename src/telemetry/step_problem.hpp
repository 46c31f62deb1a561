// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <string_view>

/// How an answer says that a request with steps has not ended.
namespace nebis::telemetry {

/// Returns the problem type "unfinished", "stopped" or "outcome-unknown"; empty for any other answer.
inline std::string_view step_problem_of(const Answer& answer) noexcept {
    if (!answer.error || answer.rejected) return {};
    for (const std::string_view word : {"unfinished", "stopped", "outcome-unknown"})
        if (answer.error->code() == word) return word;
    return {};
}

/// True if a retry alone cannot finish the request, so that a handler's reply which asks for one must not be sent.
inline bool is_blocked_by_step(const Answer& answer) noexcept {
    const std::string_view word = step_problem_of(answer);
    return !word.empty() && word != "unfinished";
}

}  // namespace nebis::telemetry
