// SPDX-License-Identifier: Apache-2.0
// Checks the rules for steps on every journal of three steps.
#include "protocol/step_rules.hpp"

#include "protocol/step_effects.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>

namespace nebis::protocol {
namespace {

using Journal = std::array<StepFacts, 3>;
using EndingKind = RequestEnding::Kind;

constexpr std::uint64_t charge_bit = 1, reserve_bit = 2;

/// Each role in each state that the journal and this attempt can give it.
std::vector<StepFacts> all_step_facts() {
    const std::vector<StepFacts> roles{{.name = charge_bit},
                                       {.name = reserve_bit, .item = "a", .kind = StepKind::independent},
                                       {.name = 4, .effect = StepEffect::local},
                                       {.name = 8, .effect = StepEffect::stays},
                                       {.name = 16, .kind = StepKind::optional},
                                       {.name = 32, .kind = StepKind::lookup},
                                       {.name = 64, .undoes = charge_bit},
                                       {.name = 128, .undoes = reserve_bit, .item = "a", .follows_failed_undo = true},
                                       {.name = 128, .undoes = reserve_bit, .item = "b"}};
    const std::vector<std::pair<StepStatus, StepSeen>> states{{StepStatus::started, StepSeen::unknown},
                                                              {StepStatus::finished, StepSeen::value},
                                                              {StepStatus::refused, StepSeen::refusal},
                                                              {StepStatus::failed, StepSeen::failure},
                                                              {StepStatus::failed_for_good, StepSeen::failure}};
    std::vector<StepFacts> all;
    for (StepFacts step : roles) {
        for (const auto& [state, seen] : states) {
            step.state = state;
            for (const StepSeen now : {StepSeen::nothing, seen}) {
                step.seen = now;
                all.push_back(step);
            }
        }
    }
    return all;
}

/// `broken_rule` returns the rule that a journal breaks, or null.
template <class Check>
void check_all_journals(const Check& broken_rule) {
    const std::vector<StepFacts> all = all_step_facts();
    for (std::size_t n = 0; n < all.size() * all.size() * all.size(); ++n) {
        const Journal steps{all[n % all.size()], all[n / all.size() % all.size()], all[n / all.size() / all.size()]};
        const char* const rule = broken_rule(steps);
        if (rule == nullptr) continue;
        std::string text;
        for (const StepFacts& step : steps)
            text += " " + std::to_string(step.name) + std::string(step.item) + ":" + static_cast<char>(step.state) +
                    (step.seen == StepSeen::nothing ? "" : "*");
        FAIL() << rule << "; the journal is" << text;
    }
}

bool has_effect_kind(const StepFacts& step) {
    return step.kind == StepKind::ordered || step.kind == StepKind::independent;
}
bool is_finished(const StepFacts& step) { return step.state == StepStatus::finished; }

bool remains_in(const Journal& steps, std::size_t index) {
    const StepFacts& step = steps[index];
    return has_effect_kind(step) && is_finished(step) && step.undoes == 0 &&
           std::ranges::none_of(std::span(steps).subspan(index + 1), [&](const StepFacts& later) {
               return is_finished(later) && later.undoes == step.name && later.item == step.item;
           });
}

/// True for the last try to undo an effect that remains, if that has failed.
bool still_owes(const Journal& steps, std::size_t index) {
    const StepFacts& undo = steps[index];
    if (undo.state != StepStatus::failed && undo.state != StepStatus::refused) return false;
    for (std::size_t i = index + 1; i < steps.size(); ++i)
        if (steps[i].undoes == undo.undoes && steps[i].item == undo.item) return false;
    for (std::size_t i = 0; i < index; ++i)
        if (steps[i].name == undo.undoes && remains_in(steps, i)) return true;
    return false;
}

const char* broken_by_ending(const Journal& steps, const ExitFacts& exit, const RequestEnding& ending) {
    const bool is_unrelated = exit.threw && !exit.is_final && !exit.source;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const StepFacts& step = steps[i];
        const bool may_have_run = is_finished(step) || step.state == StepStatus::started;
        if (ending.kind == EndingKind::free_key && may_have_run && step.kind != StepKind::lookup)
            return "a key is free only without an effect";
        if (!ending.ends() || !has_effect_kind(step)) continue;
        if (step.state == StepStatus::started) return "an unknown step holds its request";
        if (still_owes(steps, i)) return "a failed undo keeps its request open";
        if (!exit.threw && is_finished(step) && step.seen == StepSeen::nothing)
            return "a success has replayed all steps";
        if (is_unrelated && remains_in(steps, i) && step.effect != StepEffect::stays)
            return "an unrelated exception ends nothing while an effect remains";
    }
    return nullptr;
}

const char* broken_by_start(const Journal& steps, std::size_t next, const StepStart& start) {
    const StepFacts& step = steps[next];
    if (step.kind == StepKind::optional)
        return start.final_failures.empty() ? nullptr : "a mail makes no failure final";
    if (step.kind != StepKind::ordered) return nullptr;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const StepFacts& other = steps[i];
        if (i == next || !has_effect_kind(other)) continue;
        if (other.seen == StepSeen::unknown) return "no step starts after an unknown one";
        const bool same_undo = other.undoes == step.undoes && other.item == step.item;
        const bool may_come_later = other.follows_failed_undo && step.undoes != 0 && !same_undo;
        const bool binds = is_finished(other) || other.state == StepStatus::started || still_owes(steps, i);
        if (binds && other.seen == StepSeen::nothing && !may_come_later)
            return "a retry first repeats the earlier steps";
        const bool becomes_final = other.state == StepStatus::failed && other.seen == StepSeen::failure &&
                                   (!still_owes(steps, i) || same_undo);
        if (becomes_final != (std::ranges::count(start.final_failures, i) > 0))
            return "a start makes each failure final, except that of an undo which is still owed";
    }
    return nullptr;
}

TEST(AllJournals, list_exactly_the_effects_that_stand) {
    check_all_journals([](const Journal& steps) {
        std::vector<std::size_t> expected;
        for (std::size_t i = 0; i < steps.size(); ++i)
            if (remains_in(steps, i) && steps[i].effect == StepEffect::stands) expected.push_back(i);
        return standing_effects(steps) == expected ? nullptr : "an effect stands until a later step undoes it";
    });
}

TEST(AllJournals, end_only_when_that_is_safe) {
    const std::array exits{ExitFacts{}, ExitFacts{.threw = true}, ExitFacts{.threw = true, .is_final = true},
                           ExitFacts{.threw = true, .source = 1}};
    std::set<EndingKind> reached;
    check_all_journals([&](const Journal& steps) -> const char* {
        for (const ExitFacts& exit : exits) {
            const RequestEnding ending = judge_exit({.acted = true, .fails = exit.threw}, steps, exit);
            reached.insert(ending.kind);
            if (const char* const rule = broken_by_ending(steps, exit, ending)) return rule;
        }
        return nullptr;
    });
    using enum RequestEnding::Kind;
    EXPECT_EQ(reached, (std::set{unfinished, free_key, as_handler_says, refusal_of_step, failure_of_step, undone}));
}

TEST(AllJournals, start_a_step_only_when_that_is_safe) {
    check_all_journals([](const Journal& journal) -> const char* {
        for (std::size_t next = 0; next < journal.size(); ++next) {
            if (journal[next].state != StepStatus::failed || journal[next].seen != StepSeen::nothing) continue;
            Journal steps = journal;
            steps[next].seen = StepSeen::running;
            steps[next].changed_at = 1;
            if (judge_call({}, steps, next)) continue;
            const StepStart start = judge_start({}, steps, next);
            if (start.obstacle) return "a step that may be called may start";
            if (const char* const rule = broken_by_start(steps, next, start)) return rule;
        }
        return nullptr;
    });
}

TEST(OneJournal, lets_a_refund_overtake_the_step_that_ran_because_it_failed) {
    Journal steps{{{.name = charge_bit, .state = StepStatus::finished, .seen = StepSeen::value},
                   {.undoes = charge_bit, .state = StepStatus::failed},
                   {.state = StepStatus::finished, .follows_failed_undo = true}}};
    EXPECT_FALSE(judge_call({}, steps, 1));
    steps[2].follows_failed_undo = false;
    EXPECT_TRUE(judge_call({}, steps, 1));
}

TEST(OneJournal, needs_a_replay_of_an_early_undo_only_for_a_success) {
    const std::array steps{
        StepFacts{.undoes = reserve_bit, .state = StepStatus::finished, .follows_failed_undo = true}};
    EXPECT_TRUE(judge_end({}, steps));
    EXPECT_FALSE(judge_end({.fails = true}, steps));
}

TEST(OneJournal, keeps_a_part_of_an_undo_apart_from_the_whole) {
    Journal steps{{{.name = charge_bit, .state = StepStatus::finished},
                   {.undoes = charge_bit, .state = StepStatus::failed},
                   {.undoes = charge_bit, .is_part = true, .state = StepStatus::finished}}};
    EXPECT_EQ(owed_undos(steps), (std::vector{false, true, false}));
    EXPECT_EQ(standing_effects(steps), std::vector<std::size_t>{0});
    std::swap(steps[1].state, steps[2].state);
    EXPECT_EQ(owed_undos(steps), (std::vector{false, false, true}));
    EXPECT_TRUE(standing_effects(steps).empty());
}

TEST(OneJournal, stops_a_replay_with_other_arguments) {
    const std::array steps{StepFacts{.state = StepStatus::finished, .other_arguments = true}};
    EXPECT_EQ(judge_call({}, steps, 0).value().kind, StepObstacle::Kind::other_arguments);
}

TEST(OneJournal, never_resumes_while_the_callback_undoes_it) {
    EXPECT_TRUE(judge_attempt({.undoing = true}));
    EXPECT_TRUE(judge_attempt({.may_resume = false}));
    EXPECT_FALSE(judge_attempt({.undoing = true, .callback_undoes = true}));
}

}  // namespace
}  // namespace nebis::protocol
