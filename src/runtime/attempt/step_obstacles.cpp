// SPDX-License-Identifier: Apache-2.0
// Connects a StepRun to protocol/step_rules.hpp: the facts that the rules get, and what becomes of their obstacles.
#include "config/step_settings.hpp"
#include "runtime/attempt/step_run.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {

// ---- facts

void StepRun::declare(const config::OperationSettings& step) {
    const auto position = [&](const std::string& name) {
        return static_cast<std::size_t>(std::ranges::find(settings_.steps, name) - settings_.steps.begin());
    };
    const std::size_t own = position(step.step);
    if (own == settings_.steps.size()) return;
    Declared& declared = declared_[own];
    for (const std::string& name : step.undoes)
        if (position(name) < settings_.steps.size()) declared.undoes |= std::uint64_t{1} << position(name);
    undone_names_ |= declared.undoes;
    declared.stays = step.stays;
    declared.is_local = config::is_database_step(step);
    declared.is_part = step.undo_extent == UndoExtent::part;
    // A second lookup could send the request another way than the one that its effects have taken.
    declared.is_repeatable =
        step.mode == Mode::execute && step.on_unknown == OnUnknown::retry && step.step_kind != StepKind::lookup;
}

StepRun::Called StepRun::new_call(const std::string& name, Found found) const {
    const auto position = std::ranges::find(settings_.steps, name) - settings_.steps.begin();
    return {.found = std::move(found),
            .position = static_cast<std::size_t>(position),
            .was_added = std::ranges::count(journal_.first_names, name) == 0};
}

protocol::StepFacts StepRun::facts_of(std::size_t index) const {
    using protocol::StepEffect;
    const Entry& entry = journal_.entries[index];
    const Called& called = called_[index];
    const bool is_listed = called.position < declared_.size();
    const Declared declared = is_listed ? declared_[called.position] : Declared();
    const std::uint64_t name = is_listed ? std::uint64_t{1} << called.position : 0;
    const bool stands = !declared.is_local || stored_.counts_database_steps || (undone_names_ & name) != 0;
    bool matches_no_item = declared.undoes != 0 && !entry.item.empty();
    for (std::size_t i = 0; matches_no_item && i < declared_.size(); ++i)
        if ((declared.undoes >> i & 1) != 0) matches_no_item = !index_.contains({settings_.steps[i], entry.item});
    return {.name = name,
            .undoes = declared.undoes,
            .item = entry.item,
            .kind = entry.kind,
            .effect = declared.stays ? StepEffect::stays
                      : stands       ? StepEffect::stands
                                     : StepEffect::local,
            .is_part = declared.is_part,
            .is_database = declared.is_local,
            .was_added = called.was_added,
            .removed = called.found.removed,
            .matches_no_item = matches_no_item,
            .state = entry.state,
            .returned = entry.returned,
            .wrote_nothing = entry.wrote_nothing,
            .may_be_skipped = entry.may_be_skipped,
            .follows_failed_undo = entry.follows_failed_undo,
            .lost = called.found.lost,
            .seen = called.ending.seen,
            .other_arguments = !entry.arguments.empty() && entry.arguments != called.arguments,
            .unrecorded = called.ending.unrecorded,
            .value_missing = called.ending.value_missing,
            .by_operator = called.ending.by_operator,
            .changed_at = called.changed_at};
}

std::vector<protocol::StepFacts> StepRun::step_facts() const {
    std::vector<protocol::StepFacts> facts;
    facts.reserve(called_.size());
    for (std::size_t i = 0; i < called_.size(); ++i) facts.push_back(facts_of(i));
    return facts;
}

protocol::RequestFacts StepRun::request_facts() const {
    return {.resumed = resumed(),
            .complete = journal_.complete,
            .stopped = acted_ && !journal_.stop_reason.empty(),
            .interrupted = interrupted_,
            .acted = acted_,
            .abandoned = tracking_.abandoned,
            .may_resume = tracking_.may_resume,
            .undoing = journal_.undoing,
            .callback_undoes = callback_undoes_,
            .own_effect = journal_.own_effect};
}

// ---- obstacles

std::string StepRun::name_of(std::size_t index) const { return "the step '" + journal_.entries[index].name + "'"; }

std::string StepRun::missing_value_of(std::size_t index) const {
    return "the stored value of " + name_of(index) + " is missing or cannot be read";
}

Error StepRun::stopped_error(const std::string& why) {
    return Error(ErrorKind::unavailable, "the request is stopped, because " + why, {},
                 "see `nebis records list --unfinished`")
        .with_code("stopped");
}

std::string StepRun::describe(const protocol::StepObstacle& obstacle, std::optional<std::size_t> next) const {
    using enum protocol::StepObstacle::Kind;
    const std::string step = obstacle.steps.empty() ? "" : name_of(obstacle.steps.front());
    const std::string waiting = next ? name_of(*next) + " cannot start" : "the request cannot end";
    switch (obstacle.kind) {
        case interrupted: return "the result of a step has not reached the request";
        case only_undo: return "the request can only be undone";
        case running: return waiting + " while " + step + " is running";
        case uncertain: return waiting + " while " + step + " has no certain outcome";
        case undo_waits: return "the request cannot be undone while " + step + " has no certain outcome";
        case undo_failed: return waiting + " until " + step + " has undone its effect";
        case open_after_refusal: return "a step was refused, but another one has no result yet";
        case stopped: return journal_.stop_reason;
        case incomplete: return "it is not known which steps its earlier attempts have started";
        case value_missing: return missing_value_of(obstacle.steps.front());
        case record_gone: return "the record of " + step + " is gone";
        case other_arguments: return "a retry called " + step + " with other arguments";
        case undo_refused: return step + " was refused, so the effect that it undoes still stands";
        case lost_type:
            return "the refusal of " + step + " may have missed its `catch`; call nebis::register_refusal for its type";
        case skipped: break;
    }
    const State state = journal_.entries[obstacle.steps.front()].state;
    return "a retry came to " + (next ? name_of(*next) : "its end") + " without calling " + step +
           (state == State::finished  ? ", which has finished"
            : state == State::started ? ", whose outcome is unknown"
                                      : ", which has yet to undo its effect");
}

std::optional<Error> StepRun::enforce(const protocol::StepVerdict& obstacle, std::optional<std::size_t> next) {
    using enum protocol::StepObstacle::Kind;
    if (!obstacle) return std::nullopt;
    const std::string why = describe(*obstacle, next);
    if (!obstacle->stops())
        return Error(ErrorKind::unavailable, why, {},
                     obstacle->kind == running ? "wait for it; steps that run in parallel need the kind `independent`"
                                               : "")
            .with_code("unfinished");
    for (const std::size_t index : obstacle->steps) {
        Entry& entry = journal_.entries[index];
        if (obstacle->kind == skipped && entry.state != State::started) entry.difference = Entry::Difference::skipped;
        if (obstacle->kind == other_arguments) entry.difference = Entry::Difference::arguments;
        if (obstacle->kind == undo_refused) entry.is_refused_undo = true;
    }
    return stopped_error(journal_.stop_reason = why);
}

}  // namespace nebis::runtime
