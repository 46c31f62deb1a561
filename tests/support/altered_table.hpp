// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "crowd.hpp"
#include "eventually.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <vector>

namespace nebis::test {

/// Runs a statement in a session of somebody else's; each has its own.
using Run = std::function<std::string(const std::string& sql)>;

/// Fault 33: somebody's transaction has read the record table, an ALTER waits for it, and everybody else waits behind
/// the ALTER. `waiting`: the query that counts such ALTERs.
inline void expect_bounded_waits_behind_an_alter(std::shared_ptr<Store> store, const Run& reader, const Run& changer,
                                                 const Run& watcher, const std::string& waiting) {
    constexpr std::size_t callers = 16;
    constexpr std::chrono::seconds longest{5};  // the budget is one; the rest is for a busy machine
    Crowd crowd(callers);
    Policy policy;
    policy.budget = std::chrono::seconds(1);  // without one, requests wait for the ALTER
    crowd.join(std::move(store), {}, policy);
    ASSERT_EQ(crowd.ask(0, 0).outcome, Outcome::fresh);
    reader("BEGIN");
    reader("SELECT count(*) FROM idempotent_record");
    auto altering = std::async(std::launch::async,
                               [&] { return changer("ALTER TABLE idempotent_record ADD COLUMN remark integer"); });
    ASSERT_TRUE(eventually([&] { return watcher(waiting) == "1"; }));
    for (int round = 0; round < 2; ++round) {
        std::vector<std::future<void>> all;
        for (std::size_t key = 1; key < callers; ++key)
            all.push_back(std::async(std::launch::async, [&, key] {
                const auto asked = std::chrono::steady_clock::now();
                const Answer answer = crowd.ask(0, key);
                EXPECT_LT(std::chrono::steady_clock::now() - asked, longest);
                // A store can't always tell a lock on the table from one on the row. Either way: come again.
                EXPECT_TRUE(answer.outcome == Outcome::unavailable || answer.outcome == Outcome::in_progress)
                    << to_string(answer.outcome);
                EXPECT_FALSE(answer.handler_ran);
            }));
    }
    EXPECT_EQ(watcher(waiting), "1") << "it waited all the while";
    reader("COMMIT");
    altering.get();
    crowd.run([] {});
    crowd.expect_one_effect_and_its_answer_for_each_client();
}

}  // namespace nebis::test
