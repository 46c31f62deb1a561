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

}  // namespace
}  // namespace nebis::proof
