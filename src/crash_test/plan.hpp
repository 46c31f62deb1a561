// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/crash_test.hpp"

namespace nebis::crash_test {

/// What the user has told a CrashTest.
struct Plan {
    enum class Expected : std::uint8_t { once, at_most_once, at_least_once, unchanged };
    struct Counter {
        std::string name;
        CrashTest::Counter read;
        Expected expected;
    };

    Engine engine;
    CrashTest::Send request;
    std::vector<Counter> counters = {};
    CrashTest::Send prepare = {};
    std::function<std::string()> next_key = {};
    std::function<void()> on_death = {};
    bool forbids_operator = false;
    bool allows_locks = false;
    std::chrono::milliseconds timeout = std::chrono::seconds(30);
};

/// Runs all scenarios of a plan.
CrashReport run_scenarios(const Plan& plan);

}  // namespace nebis::crash_test
