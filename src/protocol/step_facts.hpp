// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"

#include <cstdint>
#include <span>
#include <string_view>

/// What the rules for steps know about one attempt of a request.
namespace nebis::protocol {

/// What the request's journal says about a step. The letters are stored.
enum class StepStatus : char {
    not_started = 'n',  ///< such an entry is not written
    started = 's',      ///< only the step's record tells how it ended
    finished = 'd',
    refused = 'r',
    failed = 'f',           ///< it had no effect, and may run again
    failed_for_good = 'g',  ///< another step has started since, so the failure is its result
};

/// What a returned value reports. The letters are stored.
enum class Returned : char {
    success = '-',
    refusal = 'r',  ///< such as a 402
    error = 'e',    ///< such as a 500, which may have come after the effect
};

/// What this attempt has seen of a step.
enum class StepSeen : std::uint8_t {
    nothing,
    running,
    value,
    refusal,
    failure,
    unknown,
    not_started,  ///< Nebis did not let it start, which a retry would not see again
};

/// What it means if a request fails after a step has succeeded.
enum class StepEffect : std::uint8_t {
    stands,
    local,  ///< in a request of older rules, a database step that no undo step names: it stands, but is not listed
    stays,
};

/// One call of a step.
struct StepFacts {
    // Its declaration. Each of a request's 64 step names has one bit; a step that was removed has none.
    std::uint64_t name = 0, undoes = 0;
    std::string_view item = {};
    StepKind kind = StepKind::ordered;
    StepEffect effect = StepEffect::stands;
    bool is_part = false;      ///< it undoes only a part of the effects that it names
    bool is_database = false;  ///< its rows may have committed although it has returned a refusal
    bool was_added = false;    ///< the first attempt did not list it
    bool removed = false;      ///< this code has no such step

    // From all attempts.
    bool matches_no_item = false;  ///< it has an item that none of the steps which it undoes has
    StepStatus state = StepStatus::not_started;
    Returned returned = Returned::success;
    bool wrote_nothing = false;
    bool may_be_skipped = false;       ///< an operator has accepted that
    bool follows_failed_undo = false;  ///< it started while an undo step was still owed
    bool lost = false;                 ///< it has finished, but its record does not say how

    // From this attempt.
    StepSeen seen = StepSeen::nothing;
    bool other_arguments = false;
    bool unrecorded = false;       ///< its value or refusal is not durable yet
    bool value_missing = false;    ///< the replayed value was not stored
    bool lost_its_type = false;    ///< its exception was replayed as a base type, and may have missed its `catch`
    bool by_operator = false;      ///< an operator has settled it as refused
    std::uint64_t changed_at = 0;  ///< orders the starts and ends of calls
};

/// In the order of their first calls.
using StepList = std::span<const StepFacts>;

struct RequestFacts {
    bool resumed = false;
    bool complete = true;      ///< false: steps may have started that are not in the list
    bool stopped = false;      ///< by an earlier verdict
    bool interrupted = false;  ///< a step's result has not reached the handler
    bool acted = false;        ///< this attempt has called a step
    bool abandoned = false;    ///< Nebis runs this attempt without a client
    bool may_resume = true;
    bool undoing = false;          ///< the callback for abandoned requests has started to undo it
    bool callback_undoes = false;  ///< that callback is calling the steps, or ending the request
    bool fails = false;            ///< its handler has ended with an exception, or with a value that reports a failure
    bool own_effect = false;       ///< its handler may have had an effect outside the steps
};

}  // namespace nebis::protocol
