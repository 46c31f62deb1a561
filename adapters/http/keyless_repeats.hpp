// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <cstdint>
#include <optional>

/// A request without a key is known by its content. Then "A, B, A" looks like a retry of A, whose stored success would
/// report a change that did not happen. This applies base/rules/repeat_rules.hpp to a route.
namespace nebis::http {

/// A request whose key is its content.
struct KeylessArrival {
    std::int64_t time = 0;
    std::optional<std::uint64_t> series = {};  ///< without it, even a double click is refused
};

std::int64_t now_in_unix_millis();

/// Adds what a repeat is judged by to the response that is stored.
void stamp_response(Response& stored, std::uint64_t series);

/// Removes the stamps from a replay, and refuses a success unless the request is a double click. `arrival` is empty if
/// the request has a key.
void judge_repeat(Answer& answer, const std::optional<KeylessArrival>& arrival);

}  // namespace nebis::http
