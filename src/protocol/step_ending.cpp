// SPDX-License-Identifier: Apache-2.0
// What the end of a handler means for a request with steps. Its effects are those of its steps, so they decide.
#include "protocol/step_rules.hpp"

#include <algorithm>

namespace nebis::protocol {
namespace {

/// True if a step that matters is unknown, or can be tried again.
bool has_open_step(StepList steps) {
    const bool may_miss_catch = std::ranges::any_of(steps, &StepFacts::lost_its_type);
    return std::ranges::any_of(steps, [&](const StepFacts& step) {
        const bool has_result = step.state == StepStatus::finished || step.state == StepStatus::refused ||
                                step.state == StepStatus::failed_for_good;
        return !has_result && step.kind != StepKind::optional && (step.seen != StepSeen::nothing || may_miss_catch);
    });
}

bool was_declined(const StepFacts& step) {
    const bool returned_refusal = step.seen == StepSeen::value && step.returned == Returned::refusal;
    return step.kind != StepKind::optional && (step.seen == StepSeen::refusal || returned_refusal);
}

RequestEnding ending_after_refusal(StepList steps, std::size_t source, bool is_final) {
    using enum RequestEnding::Kind;
    if (has_open_step(steps)) return {unfinished, StepObstacle{StepObstacle::Kind::open_after_refusal}};
    const bool is_last = steps[source].changed_at == std::ranges::max(steps, {}, &StepFacts::changed_at).changed_at;
    if (is_last && steps[source].lost_its_type && steps[source].undoes == 0)
        return {unfinished, StepObstacle{StepObstacle::Kind::lost_type, {source}}};
    return {is_final ? as_handler_says : refusal_of_step};
}

/// True if a refusal or an undo has left nothing for which the request's rows would be missing.
bool was_called_off(StepList steps) {
    return (std::ranges::any_of(steps, was_declined) || std::ranges::any_of(steps, is_successful_undo)) &&
           has_no_effect_left(steps);
}

/// True if the handler wanted to commit, so that a retry must get the chance to.
bool owes_rows(const ExitFacts& exit) {
    return exit.rows == Rows::in_doubt || (exit.rows == Rows::commit_failed && !exit.is_final);
}

/// The ending that the handler's exit asks for.
RequestEnding wanted_ending(const RequestFacts& request, StepList steps, const ExitFacts& exit) {
    using enum RequestEnding::Kind;
    if (owes_rows(exit)) return {};
    if (!exit.threw) return {exit.rows == Rows::kept || was_called_off(steps) ? as_handler_says : unfinished};
    // A refused refund must not end the request that it was to undo.
    if (request.callback_undoes)
        return {exit.is_final && exit.is_rejection && !exit.source ? as_handler_says : unfinished};
    if (exit.source && steps[*exit.source].seen == StepSeen::refusal)
        return ending_after_refusal(steps, *exit.source, exit.is_final);
    if (exit.is_final) return {as_handler_says};
    if (has_open_step(steps) || request.interrupted || !may_have_effects(request, steps)) return {};
    if (exit.source) return {steps[*exit.source].state == StepStatus::failed_for_good ? failure_of_step : unfinished};
    if (exit.is_temporary) return {};
    // A declined card needs no undo step, and the application may report it with an exception of its own.
    return {std::ranges::any_of(steps, was_declined) && has_no_effect_left(steps) ? failure_of_step : unfinished};
}

/// True if nothing is left that a retry or an operator could save. That includes a retry that is stopped because it no
/// longer meets the error for which the request was undone.
bool is_fully_undone(RequestFacts request, StepList steps) {
    const bool is_stopped = request.stopped;
    request.stopped = false;
    const bool callback_decides = request.callback_undoes || (request.abandoned && !request.acted);
    if (callback_decides || judge_attempt(request) || (!is_stopped && has_open_step(steps))) return false;
    const bool was_denied = std::ranges::count(steps, StepSeen::not_started, &StepFacts::seen) > 0 &&
                            std::ranges::any_of(steps, [](const StepFacts& step) {
                                return step.undoes != 0 && step.seen == StepSeen::value;
                            });
    const std::vector<bool> owed = owed_undos(steps);
    for (std::size_t i = 0; i < steps.size(); ++i) {
        // A step that could not overtake this one is still due.
        const bool was_in_the_way = was_denied && steps[i].follows_failed_undo && steps[i].seen != StepSeen::value;
        if (owed[i] || was_in_the_way) return false;
    }
    return std::ranges::any_of(steps, is_successful_undo) && has_no_effect_left(steps);
}

}  // namespace

bool was_only_declined(const RequestFacts& request, StepList steps) {
    const auto left_nothing = [](const StepFacts& step) {
        if (step.kind == StepKind::lookup || step.wrote_nothing) return true;
        if (step.state == StepStatus::finished) return step.returned == Returned::refusal && !step.is_database;
        return step.state != StepStatus::started;
    };
    return !request.own_effect && std::ranges::any_of(steps, was_declined) &&
           std::ranges::all_of(steps, left_nothing) && std::ranges::none_of(steps, &StepFacts::by_operator);
}

RequestEnding judge_exit(const RequestFacts& request, StepList steps, const ExitFacts& exit) {
    using enum RequestEnding::Kind;
    RequestEnding ending = wanted_ending(request, steps, exit);
    const bool wants_to_end = ending.ends();
    StepVerdict obstacle = judge_attempt(request);
    if (!obstacle) obstacle = judge_end(request, steps);
    if (wants_to_end && !obstacle) return ending;

    const bool has_effects = may_have_effects(request, steps);
    if (exit.rows == Rows::in_doubt) return {unfinished};
    if (exit.threw && !owes_rows(exit) && has_effects && is_fully_undone(request, steps)) return {undone};
    const bool needs_operator = obstacle && obstacle->kind == StepObstacle::Kind::undo_refused && request.acted;
    if (wants_to_end || (needs_operator && !has_open_step(steps))) ending.obstacle = obstacle;
    const bool callback_waits =
        request.abandoned && ((!request.acted && !wants_to_end) || request.callback_undoes || !request.may_resume);
    ending.kind = has_effects || callback_waits || request.own_effect ? unfinished : free_key;
    return ending;
}

}  // namespace nebis::protocol
