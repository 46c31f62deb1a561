// SPDX-License-Identifier: Apache-2.0
#include "child.hpp"
#include "knobs.hpp"
#include "marks.hpp"
#include "shrink.hpp"
#include "straw_run.hpp"
#include "tally.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>

namespace nebis::sim {
namespace {

/// So that no duplicate passes for the holder of the lock. What is left are a lock that ends before its holder, and a
/// recovery that takes the slow for dead.
constexpr strawman::Flaws with_own_ids = strawman::Flaws::all().without({strawman::Flaw::Z02, strawman::Flaw::Z03});

TEST(Simulator, the_same_seed_is_the_same_run) {
    Workers workers(1), others(2);
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        const Report once = workers.run(draw(seed));
        EXPECT_EQ(once.fingerprint, workers.run(draw(seed)).fingerprint) << "seed " << seed;
        EXPECT_EQ(once.fingerprint, others.run(draw(seed)).fingerprint) << "seed " << seed;
        EXPECT_NE(once.fingerprint, workers.run(draw(seed + 100)).fingerprint);
    }
}

/// The control group: no fault is needed.
TEST(Simulator, convicts_the_straw_man) {
    Workers workers(1, false, straw_man());
    int convicted = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
        convicted += workers.run(draw(seed)).end == Report::End::convicted ? 1 : 0;
    EXPECT_GE(convicted, 10) << "of 20 seeds";
}

/// Or one flaw would explain every conviction.
TEST(Simulator, convicts_the_straw_man_of_another_flaw_too) {
    Workers workers(1, false, straw_man(with_own_ids));
    int convicted = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        Plan plan = draw(seed);
        ASSERT_TRUE(set(plan, "handler_time=1000"));  // the lock lasts less than half of that
        convicted += workers.run(plan).end == Report::End::convicted ? 1 : 0;
    }
    EXPECT_GE(convicted, 20) << "of 40 seeds";
}

TEST(Shrink, a_failing_run_keeps_only_the_troubles_and_calls_that_it_needs) {
    Plan plan = draw(6);
    for (const char* const one : {"kills=4", "halts=4", "cuts=3", "gate_losses=3", "calls=25", "clients=8", "keys=2"})
        ASSERT_TRUE(set(plan, one));
    Workers workers(1, false, straw_man());
    const Report before = workers.run(plan);
    ASSERT_EQ(before.end, Report::End::convicted);
    const Plan smaller = shrink(workers, plan);
    const Report after = workers.run(smaller);
    EXPECT_EQ(after.end, Report::End::convicted);
    EXPECT_EQ(after.invariant, before.invariant);
    EXPECT_EQ(smaller.kills + smaller.halts + smaller.cuts + smaller.gate_losses, 0) << "it needs none of them";
    EXPECT_LE(smaller.calls, 4);
    EXPECT_LE(smaller.clients, 4);
    EXPECT_LT(after.calls, before.calls / 4);
}

TEST(Shrink, a_trouble_that_the_failure_needs_stays) {
    Workers workers(1, false, straw_man(with_own_ids));
    int needed = 0;
    for (std::uint64_t seed = 1; seed <= 60 && needed == 0; ++seed) {
        Plan plan = draw(seed);
        ASSERT_TRUE(set(plan, "halts=4") && set(plan, "handler_time=0"));
        if (workers.run(plan).end != Report::End::convicted) continue;
        const Plan smaller = shrink(workers, plan);
        EXPECT_EQ(workers.run(smaller).end, Report::End::convicted) << command(smaller);
        needed += smaller.kills + smaller.halts > 0 ? 1 : 0;
    }
    EXPECT_GT(needed, 0) << "without an id to share it takes a stop or a death";
}

TEST(Simulator, acquits_ours) {
    Workers workers(1);
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    for (std::uint64_t seed = 1; seed <= 500 && std::chrono::steady_clock::now() < until; ++seed) {
        const Report report = workers.run(draw(seed));
        ASSERT_EQ(report.end, Report::End::acquitted)
            << "I" << report.invariant << ' ' << report.why << "\n  nebis-sim " << command(draw(seed));
    }
}

/// So that no fault is only a name.
TEST(Simulator, every_trouble_befalls_somebody) {
    Workers workers(1);
    Tally tally;
    for (std::uint64_t seed = 1; seed <= 300 && std::ranges::count(tally.troubles, 0) > 0; ++seed)
        tally.add(draw(seed), workers.run(draw(seed)));
    for (std::size_t i = 0; i < tally.troubles.size(); ++i)
        EXPECT_GT(tally.troubles[i], 0) << to_string(static_cast<Trouble>(i)) << ", in " << tally.runs << " seeds";
}

TEST(Simulator, what_no_seed_has_met_is_listed) {
    Plan calm = draw(1);
    for (const Knob& knob : knobs())
        if (knob.trouble) knob.in(calm) = 0;
    Workers workers(1);
    Tally tally;
    tally.add(calm, workers.run(calm));
    std::ostringstream out;
    tally.print_unreached(out);
    EXPECT_NE(out.str().find("never reached: an attempt was fenced off\n"), std::string::npos) << out.str();
    EXPECT_NE(out.str().find("never happened: killed\n"), std::string::npos) << out.str();
    EXPECT_EQ(out.str().find("met a damaged record"), std::string::npos) << "none can reach that";
}

TEST(Simulator, a_trace_tells_what_happened_and_changes_nothing) {
    const Plan plan = draw(17);
    const Report untold = Workers(1).run(plan);
    testing::internal::CaptureStderr();
    const Report told = Workers(1, true).run(plan);
    const std::string text = testing::internal::GetCapturedStderr();
    EXPECT_EQ(told.fingerprint, untold.fingerprint);
    for (const char* const word :
         {"HALT node ", "STORE down for ", "none → PROCESSING ", "EFFECT ", "is told: success"})
        EXPECT_NE(text.find(word), std::string::npos) << word;
}

TEST(Simulator, workloads_run_side_by_side) {
    Plan plan = draw(3);
    ASSERT_TRUE(set(plan, "second=4") && set(plan, "third=8") && set(plan, "calls=25"));
    Workers workers(1);
    EXPECT_EQ(workers.run(plan).operations, 3U);
    ASSERT_TRUE(set(plan, "second=0") && set(plan, "third=0"));
    EXPECT_EQ(workers.run(plan).operations, 1U);
}

Tally rolling_upgrades(std::initializer_list<std::string_view> knobs) {
    Workers workers(1);
    Tally tally;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Plan plan = draw(seed);
        EXPECT_TRUE(set(plan, "nodes=2") && set(plan, "keys=8") && set(plan, "mixed_schemes=1"));
        for (const std::string_view knob : knobs) EXPECT_TRUE(set(plan, knob));
        tally.add(plan, workers.run(plan));
    }
    return tally;
}

TEST(Simulator, S57_two_record_formats_and_two_hash_schemes_share_a_table) {
    const Tally tally = rolling_upgrades({"seals=2"});
    EXPECT_GE(tally.two_releases, 10U) << "of 20 seeds";
    EXPECT_EQ(tally.convicted.size(), 0U);
}

TEST(Simulator, S57_convicts_a_fleet_that_writes_a_format_before_all_can_read_it) {
    // Schedules differ between compilers. With this load, about nine seeds in ten replay across the two instances.
    const Tally tally =
        rolling_upgrades({"seals=4", "programs=0", "workload=0", "second=0", "third=0", "calls=25", "clients=6"});
    EXPECT_GE(tally.convicted.size(), 10U) << "of 20 seeds";
}

TEST(Knobs, a_command_line_repeats_a_plan) {
    Plan plan = draw(7);
    plan.kills = 77;
    const std::string line = command(plan);
    EXPECT_NE(line.find("--seed 7"), std::string::npos);
    EXPECT_NE(line.find("--set kills=77"), std::string::npos);
    Plan again = draw(7);
    EXPECT_TRUE(set(again, "kills=77"));
    EXPECT_EQ(command(again), line);
    EXPECT_FALSE(set(again, "kills"));
    EXPECT_FALSE(set(again, "nobody=1"));
    EXPECT_FALSE(set(again, "kills=1x"));
}

TEST(Marks, reasons_are_given_for_marks_that_exist) {
    for (const OutOfReach& group : marks_out_of_reach())
        for (const std::string_view mark : group.marks)
            EXPECT_NE(std::ranges::find(all_marks(), mark), all_marks().end()) << mark;
}

}  // namespace
}  // namespace nebis::sim
