// SPDX-License-Identifier: Apache-2.0
#include "keyless_repeats.hpp"

#include "base/number.hpp"
#include "base/rules/repeat_rules.hpp"
#include "base/rules/route_rules.hpp"
#include "headers.hpp"

#include <chrono>

namespace nebis::http {
namespace {

// The Spring starter stores the same two.
constexpr const char* time_stamp = "Nebis-Time";
constexpr const char* series_stamp = "Nebis-Series";

template <class Number>
std::optional<Number> take_stamp(Response& stored, std::string_view name) {
    const Header* const header = find_header(stored.headers, name);
    if (!header) return std::nullopt;
    const auto number = base::parse_number<Number>(header->value);
    std::erase_if(stored.headers, [&](const Header& one) { return one.name == name; });
    return number;
}

}  // namespace

std::int64_t now_in_unix_millis() {
    return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

void stamp_response(Response& stored, std::uint64_t series) {
    stored.headers.push_back({time_stamp, std::to_string(now_in_unix_millis())});
    stored.headers.push_back({series_stamp, std::to_string(series)});
}

void judge_repeat(Answer& answer, const std::optional<KeylessArrival>& arrival) {
    const auto marks_failure = [](const Header& one) { return one.name == base::returned_failure_header; };
    const bool is_failure = std::erase_if(answer.response.headers, marks_failure) > 0;
    if (answer.outcome != Outcome::replayed) return;
    const auto time = take_stamp<std::int64_t>(answer.response, time_stamp);
    const auto first_series = take_stamp<std::uint64_t>(answer.response, series_stamp);
    if (!arrival || is_failure || answer.rejected || answer.response.status >= 400) return;
    if (time && first_series && arrival->series) {
        const std::int64_t delay = arrival->time - *time;
        if (!base::is_late_repeat(delay) && !base::may_be_undone(*first_series, *arrival->series, delay)) return;
    }
    answer.outcome = Outcome::duplicate;
    answer.response = {};
    answer.message = "A request with the same content was already executed. To run it again, send an Idempotency-Key.";
}

}  // namespace nebis::http
