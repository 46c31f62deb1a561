// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/logged_engine.hpp"

#include <numeric>

namespace nebis::testkit {
namespace {

using BatchOrder = LoggedEngine;

std::vector<std::size_t> handler_order(const Engine& engine, const Operation& operation,
                                       const std::vector<BatchItem>& items, const std::function<void()>& each = {}) {
    std::vector<std::size_t> order;
    engine.run_batch(operation, items, [&](std::size_t index, const Request&, Execution&) {
        order.push_back(index);
        if (each) each();
        return Response{200, {}, "done", false};
    });
    return order;
}

TEST_F(BatchOrder, handlers_run_in_item_order_although_the_store_answers_in_key_order) {
    const Engine engine = engine_with();
    const Operation pay = engine.operation(policy_of("pay")).value();
    std::vector<std::size_t> expected(40);
    std::iota(expected.begin(), expected.end(), 0);
    for (int round = 0; round < 5; ++round) {
        std::vector<BatchItem> items;
        items.reserve(expected.size());
        for (const std::size_t i : expected)
            items.push_back({request_with(std::to_string(round) + "-" + std::to_string(999 - i))});
        EXPECT_EQ(handler_order(engine, pay, items), expected);
    }
}

TEST_F(BatchOrder, items_that_replay_or_wait_for_another_attempt_do_not_hold_up_the_rest) {
    const Engine engine = engine_with();
    const Operation pay = engine.operation(policy_of("pay")).value();
    engine.run(pay, request_with("old"), Counting().handler());
    Holding busy(engine, pay, request_with("busy"));
    std::vector<BatchItem> items;
    for (const char* key : {"busy", "old", "z", "z", "a"}) items.push_back({request_with(key)});
    EXPECT_EQ(handler_order(engine, pay, items, [&] { busy.finish(); }), (std::vector<std::size_t>{2, 4}));
}

}  // namespace
}  // namespace nebis::testkit
