// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/step_effects.hpp"

#include <optional>

/// May this step start, and may this request end? What a request has seen of a step, it sees again; only the failure of
/// an undo step is an exception.
namespace nebis::protocol {

/// Why a step may not start, or a request may not end.
struct StepObstacle {
    enum class Kind : std::uint8_t {
        // A retry may get past these.
        interrupted,
        only_undo,
        running,
        uncertain,
        undo_waits,
        undo_failed,
        open_after_refusal,
        // These stop the request.
        stopped,
        incomplete,
        value_missing,
        record_gone,
        skipped,
        other_arguments,
        lost_type,
        undo_refused,
    };
    Kind kind = Kind::stopped;
    std::vector<std::size_t> steps = {};  ///< those that are in the way

    bool stops() const noexcept { return kind >= Kind::stopped; }
};
using StepVerdict = std::optional<StepObstacle>;

// ---- step_rules.cpp

/// What keeps an attempt from any call, start or end.
StepVerdict judge_attempt(const RequestFacts& request);

/// True if a call only continues or replays an earlier one, so that `judge_call` has no objection.
bool repeats_earlier_call(const StepFacts& step);
/// Judges a call before the step's record is claimed.
StepVerdict judge_call(const RequestFacts& request, StepList steps, std::size_t next);

struct StepStart {
    StepVerdict obstacle = {};
    std::vector<std::size_t> final_failures = {};  ///< from now on, these are replayed
    bool follows_failed_undo = false;

    /// True if the step may start, and the journal needs to say nothing else about that.
    bool is_plain() const noexcept { return !obstacle && final_failures.empty() && !follows_failed_undo; }
};
/// Judges a step that has been claimed, before its handler runs.
StepStart judge_start(const RequestFacts& request, StepList steps, std::size_t next);

/// What keeps the steps from letting their request end with any result.
StepVerdict judge_end(const RequestFacts& request, StepList steps);

// ---- step_ending.cpp

/// What has become of the rows that a request commits together with its result.
enum class Rows : std::uint8_t {
    kept,           ///< they commit if the request may end, or it has none
    rolled_back,    ///< by the handler
    commit_failed,  ///< the handler has returned a value, and wanted to keep them
    in_doubt,       ///< the reply to their commit is lost
};

/// How the request's handler has ended.
struct ExitFacts {
    bool threw = false;
    bool is_final = false;                   ///< its type or a list makes the exception the request's result
    bool is_rejection = false;               ///< it is a `Rejected`
    bool is_temporary = false;               ///< its type or a list says that a retry may succeed
    std::optional<std::size_t> source = {};  ///< the step whose exception it is or wraps
    Rows rows = Rows::kept;
};

struct RequestEnding {
    enum class Kind : std::uint8_t {
        unfinished,
        free_key,
        // These end the request.
        as_handler_says,
        refusal_of_step,
        failure_of_step,
        undone,
    };
    Kind kind = Kind::unfinished;
    StepVerdict obstacle = {};  ///< the caller gets it in place of the handler's result

    bool ends() const noexcept { return kind >= Kind::as_handler_says; }
};
RequestEnding judge_exit(const RequestFacts& request, StepList steps, const ExitFacts& exit);

/// True if a failed request has had no effect, not even one that was undone, and no operator has decided its failure.
bool was_only_declined(const RequestFacts& request, StepList steps);

}  // namespace nebis::protocol
