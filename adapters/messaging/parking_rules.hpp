// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "expiry_guard.hpp"
#include "nebis/messaging.hpp"

#include <optional>
#include <string>
#include <string_view>

/// When a message is parked, and for which reason. The C++ consumers and those of the C API share these rules.
namespace nebis::messaging {

inline constexpr const char* crashing_text =
    "the message was begun too often without an end, so it may be crashing its consumers";
inline constexpr const char* mismatch_text = "the key was used for a message with another body, type or address";

/// True if the record's last attempt is still running, or has crashed.
bool has_no_end(const Record& record);

/// Returns nothing if a message for which `ExpiryGuard::needs_check` is true may run.
std::optional<Decision> check_expiry(ExpiryGuard& guard, const Try& attempt, const Result<Request>& request,
                                     const RetryRules& retry);

/// Returns the reason to park a message that was refused with this problem type; empty if a later try may succeed.
std::string_view reason_for_problem(std::string_view problem);

/// What a failed handler has left in its record.
struct Aftermath {
    bool unknown = false;  ///< the outcome of the request, or of one of its steps
    bool has_steps = false;
    bool step_is_held = false;  ///< no retry gets past that step before it is settled
    bool stopped = false;       ///< the request needs an operator or other code

    static Aftermath of(const std::optional<Record>& record);
    /// The reason for parking the message when its attempts are used up.
    std::string_view reason() const noexcept {
        if (stopped) return "stopped";
        return unknown ? "outcome-unknown" : "poison";
    }
};

}  // namespace nebis::messaging
