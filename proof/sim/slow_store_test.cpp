// SPDX-License-Identifier: Apache-2.0
#include "child.hpp"
#include "knobs.hpp"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string_view>

namespace nebis::sim {
namespace {

/// Two sessions for requests, one whose caller has left, and the spare with its replacement.
constexpr std::uint64_t max_sessions = 5;

/// One instance on default limits gets new keys from 30 clients. Its only faults are those of `changes`.
Report run_on_defaults(std::uint64_t seed, std::initializer_list<std::string_view> changes) {
    Plan plan = draw(seed);
    for (const Knob& knob : knobs())
        if (knob.trouble) knob.in(plan) = 0;
    for (const char* const one :
         {"programs=0",          "second=0",           "third=0",     "odd_settings=0", "nodes=1",
          "clients=30",          "calls=10",           "keys=500",    "pause=1000",     "patience=40000",
          "other_payload=0",     "handler_time=20",    "lease=10000", "renew=1",        "lease_max=60000",
          "default_budget=1",    "retention=3600000",  "sessions=2",  "batch_max=64",   "queue_max=10000",
          "attempts_max=100000", "breaker_failures=5", "workload=0",  "watches=1"})
        EXPECT_TRUE(set(plan, one)) << one;
    plan.shape = static_cast<std::int64_t>(seed % 2);
    for (const std::string_view one : changes) EXPECT_TRUE(set(plan, one)) << one;
    const Report report = Workers(1).run(plan);
    EXPECT_EQ(report.end, Report::End::acquitted) << report.why << "\n  nebis-sim " << command(plan);
    return report;
}

void expect_only_slower(std::initializer_list<std::string_view> faults) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        const Report report = run_on_defaults(seed, faults);
        EXPECT_EQ(report.refusals, 0U) << "seed " << seed;
        EXPECT_LE(report.most_sessions, max_sessions) << "seed " << seed;
    }
}

TEST(SlowStore, commits_of_two_seconds_refuse_nothing) { expect_only_slower({"slow_commits=1", "commit_time=2000"}); }

TEST(SlowStore, commits_that_stay_slow_for_many_leases_refuse_nothing_and_take_a_few_commits) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
        const Report report = run_on_defaults(seed, {"slow_commits=1", "commit_time=3000", "slow_time=1000000",
                                                     "clients=60", "calls=20", "keys=100000", "pause=4000"});
        EXPECT_EQ(report.refusals, 0U) << "seed " << seed;
        EXPECT_LE(report.slowest_call, 4 * 3000U) << "seed " << seed;
    }
}

Report run_long_handlers(std::string_view commit_time, std::string_view sessions) {
    return run_on_defaults(2, {"slow_commits=1", commit_time, "slow_time=1000000", "handler_time=20000", "clients=60",
                               "keys=100000", "pause=4000", sessions});
}

TEST(SlowStore, long_handlers_keep_their_leases_and_starve_no_request) {
    for (const char* const sessions : {"sessions=1", "sessions=2"}) {
        const Report report = run_long_handlers("commit_time=2000", sessions);
        EXPECT_EQ(report.refusals, 0U) << sessions;
        EXPECT_EQ(report.lost_leases, 0U) << sessions;
    }
    EXPECT_GT(run_long_handlers("commit_time=6000", "sessions=2").lost_leases, 0U) << "no renewal can be in time";
}

TEST(SlowStore, a_stall_that_outlasts_the_lease_refuses_nothing) {
    expect_only_slower({"stalls=1", "stall_time=20000"});
}

TEST(SlowStore, a_stall_of_five_minutes_opens_no_further_sessions) {
    const Report report = run_on_defaults(2, {"stalls=1", "stall_time=300000", "pause=10000"});
    EXPECT_GT(report.refusals, 0U);
    EXPECT_LE(report.most_sessions, max_sessions);
}

TEST(SlowStore, a_driver_that_takes_slow_for_dead_refuses_requests_and_piles_up_sessions) {
    std::uint64_t refusals = 0, most_sessions = 0;
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        const Report report = run_on_defaults(seed, {"stalls=1", "stall_time=20000", "watches=0"});
        refusals += report.refusals;
        most_sessions = std::max(most_sessions, report.most_sessions);
    }
    EXPECT_GT(refusals, 20U);
    EXPECT_GT(most_sessions, 2 * max_sessions);
}

}  // namespace
}  // namespace nebis::sim
