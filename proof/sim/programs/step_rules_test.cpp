// SPDX-License-Identifier: Apache-2.0
#include "child.hpp"

#include <gtest/gtest.h>

namespace nebis::sim {
namespace {

constexpr std::uint64_t program_seeds = 8;

/// Only the steps fail, so that no other fault can explain a violation.
Plan plan_with_programs(std::uint64_t seed) {
    Plan plan;
    plan.seed = seed;
    for (const Knob& knob : knobs()) knob.in(plan) = knob.choices.front();
    plan.programs = 1;
    plan.program_size = 4;
    plan.step_failures = 35;
    plan.keys = 8;
    plan.calls = 25;
    return plan;
}

TEST(GeneratedPrograms, pass_when_steps_fail) {
    Workers workers(1);
    for (std::uint64_t seed = 1; seed <= program_seeds; ++seed) {
        const Plan plan = plan_with_programs(seed);
        const Report report = workers.run(plan);
        EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
        EXPECT_GE(report.programs, 5U);
    }
}

TEST(GeneratedPrograms, pass_with_kills_a_changing_flag_and_abandoned_requests) {
    Workers workers(1);
    for (std::uint64_t seed = 1; seed <= program_seeds; ++seed) {
        Plan plan = plan_with_programs(seed);
        plan.nodes = 2;
        plan.kills = 2;
        plan.flag_changes = 40;
        plan.abandoned = 2;
        const Report report = workers.run(plan);
        EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
    }
}

TEST(GeneratedPrograms, pass_when_steps_run_again_for_their_values) {
    Workers workers(1);
    for (std::uint64_t seed = 1; seed <= program_seeds; ++seed) {
        Plan plan = plan_with_programs(seed);
        plan.large_values = 80;
        plan.undo_steps = static_cast<std::int64_t>(seed % 2);
        plan.in_transaction = static_cast<std::int64_t>(seed / 2 % 2);
        plan.nodes = 2;
        plan.kills = 2;
        const Report report = workers.run(plan);
        EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
    }
}

TEST(GeneratedPrograms, with_undo_steps_pass_with_kills) {
    Workers workers(1);
    for (std::uint64_t seed = 1; seed <= program_seeds; ++seed) {
        Plan plan = plan_with_programs(seed);
        plan.undo_steps = 1;
        plan.nodes = 2;
        plan.kills = 2;
        plan.abandoned = static_cast<std::int64_t>(seed % 3);
        const Report report = workers.run(plan);
        EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
    }
}

TEST(GeneratedPrograms, with_debits_and_coupons_pass_with_kills) {
    Workers workers(1);
    for (std::uint64_t seed = 1; seed <= program_seeds; ++seed) {
        Plan plan = plan_with_programs(seed);
        plan.undo_steps = 2;
        plan.nodes = 2;
        plan.kills = 2;
        plan.abandoned = static_cast<std::int64_t>(seed % 3);
        const Report report = workers.run(plan);
        EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
    }
}

TEST(GeneratedPrograms, in_a_transaction_pass_with_kills_and_lost_replies) {
    Workers workers(1);
    for (std::uint64_t seed = 1; seed <= program_seeds; ++seed) {
        Plan plan = plan_with_programs(seed);
        plan.in_transaction = 1;
        plan.undo_steps = static_cast<std::int64_t>(seed % 2);
        plan.nodes = 2;
        plan.kills = 2;
        plan.lose_reply_ppm = 50'000;
        plan.abandoned = static_cast<std::int64_t>(seed % 3);
        const Report report = workers.run(plan);
        EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
    }
}

}  // namespace
}  // namespace nebis::sim
