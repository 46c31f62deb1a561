// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "support/sqlite_bench.hpp"
#include "unit/runtime/support.hpp"

#include <random>
#include <string>

namespace nebis::testkit {

/// A few callers send random keys, never the same twice, to fill the table.
class ManyKeys : public test::SqliteTest {
protected:
    void flood(int requests) {
        constexpr int callers = 10, quota = 20;
        const Engine engine = engine_on(store_, "nebis: {idempotent: {quota: {new-keys: 20, window-millis: 3600000}}}");
        const Operation pay = engine.operation(policy_of("pay")).value();
        const Counting counting;
        std::mt19937_64 random(20'260'101);
        int refused = 0;
        for (int i = 0; i < requests; ++i) {
            Request request = request_with(std::to_string(random()));
            request.principal = "caller " + std::to_string(i % callers);
            refused += engine.run(pay, request, counting.handler()).outcome == Outcome::refused ? 1 : 0;
        }
        const int rows = test::Sql(path()).number("SELECT count(*) FROM idempotent_record");
        EXPECT_GE(rows, callers * quota);
        EXPECT_LE(rows, callers * (quota + 5)) << "a slow machine gives back a few meanwhile";
        EXPECT_EQ(rows, counting.count());
        EXPECT_EQ(rows + refused, requests);
    }
};

}  // namespace nebis::testkit
