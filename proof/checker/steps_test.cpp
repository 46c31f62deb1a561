// SPDX-License-Identifier: Apache-2.0
#include "checker.hpp"

#include <gtest/gtest.h>

namespace nebis::proof {
namespace {

/// The invariants that a success with these effects of its two steps breaks.
std::vector<int> broken_by(const std::vector<std::string>& steps) {
    KeyHistory history;
    history.steps = {"reserve", "charge"};
    history.calls.push_back({.logical = "~10~", .said = Said::success, .answer = "~10~"});
    for (const std::string& step : steps) history.effects.push_back({.logical = "~10~", .token = 1, .step = step});
    std::vector<int> invariants;
    for (const Violation& violation : check(history, {})) invariants.push_back(violation.invariant);
    return invariants;
}

TEST(CheckerOfSteps, counts_the_effects_of_each_step) {
    EXPECT_EQ(broken_by({"reserve", "charge"}), std::vector<int>{});
    EXPECT_EQ(broken_by({"reserve", "reserve", "charge"}), std::vector{1});
    EXPECT_EQ(broken_by({"reserve"}), std::vector{2});
}

/// Two attempts of a step. Only the first one meets a fault, and the second one ends as UNKNOWN.
KeyHistory two_attempts(RecordStatus first_end, bool deleted_between) {
    KeyHistory history;
    history.is_step = true;
    history.faults.push_back({0, 1});
    const auto write = [&](std::optional<RecordStatus> status, std::uint64_t version) {
        RowChange change;
        change.at = static_cast<StoreMillis>(history.rows.size());
        if (!history.rows.empty()) change.before = history.rows.back().after;
        if (status) change.after = RowState{*status, version, "owner", 100, 0, ""};
        history.rows.push_back(change);
    };
    write(RecordStatus::processing, 1);
    write(first_end, 1);
    if (deleted_between) write(std::nullopt, 1);
    write(RecordStatus::processing, 2);
    write(RecordStatus::unknown, 2);
    return history;
}

TEST(CheckerOfSteps, a_deleted_step_may_return_as_unknown_unless_it_runs) {
    KeyHistory history = two_attempts(RecordStatus::rejected, true);
    EXPECT_TRUE(check(history, {}).empty());
    history.effects.push_back({.logical = "~10~", .token = 2});
    EXPECT_FALSE(check(history, {}).empty());
}

TEST(CheckerOfSteps, a_step_that_a_failover_lost_may_return_as_unknown) {
    KeyHistory history = two_attempts(RecordStatus::rejected, true);
    history.rows.erase(history.rows.begin(), history.rows.begin() + 3);
    EXPECT_FALSE(check(history, {}).empty());
    history.forgotten.claims.insert(1);
    EXPECT_TRUE(check(history, {}).empty());
}

TEST(CheckerOfSteps, a_success_may_stand_for_a_later_attempt_only_if_a_failover_lost_that) {
    KeyHistory history = two_attempts(RecordStatus::success, false);
    history.rows.resize(2);
    history.effects.push_back({.logical = "~10~", .token = 2});
    EXPECT_FALSE(check(history, {}).empty());
    history.forgotten.claims.insert(2);
    EXPECT_TRUE(check(history, {}).empty());
}

TEST(CheckerOfSteps, only_the_repeat_of_an_unknown_attempt_stays_unknown_without_a_fault) {
    for (const RecordStatus first_end : {RecordStatus::unknown, RecordStatus::fail}) {
        KeyHistory history = two_attempts(first_end, false);
        history.at_least_once = true;
        EXPECT_EQ(check(history, {}).empty(), first_end == RecordStatus::unknown);
        history.is_step = false;
        EXPECT_EQ(check(history, {}).empty(), first_end == RecordStatus::unknown);
        history.at_least_once = false;
        EXPECT_FALSE(check(history, {}).empty());
    }
}

}  // namespace
}  // namespace nebis::proof
