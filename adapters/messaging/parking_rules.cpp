// SPDX-License-Identifier: Apache-2.0
#include "parking_rules.hpp"

#include "admin/consumers/unfinished.hpp"
#include "attempt_limits.hpp"

#include <algorithm>
#include <array>

namespace nebis::messaging {

bool has_no_end(const Record& record) {
    return admin::was_released_after_crash(record) || (!is_final(record.status) && !admin::step_mark_of(record));
}

std::optional<Decision> check_expiry(ExpiryGuard& guard, const Try& attempt, const Result<Request>& request,
                                     const RetryRules& retry) {
    const auto expired = request ? guard.blocks(*attempt.message, *request) : Result<bool>(request.error());
    if (!expired)
        return Decision{
            .reason = "unavailable", .detail = expired.error().text(), .delay = retry.delay(attempt.delays)};
    if (!*expired) return std::nullopt;
    return Decision{.action = Action::dead_letter,
                    .reason = "expired",
                    .detail = "the message may have run before, and its record has expired"};
}

std::string_view reason_for_problem(std::string_view problem) {
    constexpr std::array temporary{"in-progress",       "fenced-off",     "unavailable",   "overloaded",
                                   "too-many-new-keys", "handler-failed", "misconfigured", "unfinished"};
    if (std::ranges::count(temporary, problem) > 0) return {};
    if (problem == "corrupt") return "damaged";
    for (const std::string_view same : {"outcome-unknown", "stopped", "mismatch", "key-missing"})
        if (problem == same) return same;
    return "invalid";
}

Aftermath Aftermath::of(const std::optional<Record>& record) {
    if (!record || record->status != RecordStatus::unknown) return {};
    const auto mark = admin::step_mark_of(*record);
    if (!mark) return {.unknown = true};
    if (mark->kind == admin::StepMark::Kind::stopped)
        return {.unknown = true, .has_steps = true, .step_is_held = true, .stopped = true};
    return {mark->kind != admin::StepMark::Kind::open, true, mark->kind == admin::StepMark::Kind::held};
}

}  // namespace nebis::messaging
