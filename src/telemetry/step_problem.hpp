// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <string_view>

/// How an answer says that its request has not ended.
namespace nebis::telemetry {

/// Returns the problem type "unfinished", "stopped" or "outcome-unknown"; empty for any other answer.
inline std::string_view step_problem_of(const Answer& answer) noexcept {
    if (!answer.error || answer.rejected) return {};
    for (const std::string_view word : {"unfinished", "stopped", "outcome-unknown"})
        if (answer.error->code() == word) return word;
    return {};
}

/// True if a client that gets this status may give its key up.
inline bool reads_as_refusal(int status) noexcept {
    return status == 500 || (status / 100 == 4 && status != 401 && status != 408 && status != 429);
}

/// True if the handler's reply with this status must not be sent: it refuses a request that is open, or it asks for a
/// retry that cannot finish the request.
inline bool withholds_reply(const Answer& answer, int status) noexcept {
    const std::string_view word = step_problem_of(answer);
    return (!word.empty() && word != "unfinished") || (answer.left_open && reads_as_refusal(status));
}

}  // namespace nebis::telemetry
