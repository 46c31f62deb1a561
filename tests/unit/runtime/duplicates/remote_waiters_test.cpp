// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/logged_engine.hpp"

#include <future>

namespace nebis::testkit {
namespace {

using RemoteDuplicates = LoggedEngine;

TEST_F(RemoteDuplicates, slow_reads_within_the_budget_do_not_open_the_breaker) {
    const auto records = memory::store();
    const auto slow = std::make_shared<FaultyStore>(records, 4);
    const Engine owner = engine_on(records);
    const Engine other = engine_with(
        "duplicate-handler: wait, wait-millis: 50000, budget-millis: 20000, lock-expire-millis: 50000, "
        "breaker: {failures: 1, open-millis: 60000}",
        slow, nullptr);
    const Operation at_owner = owner.operation(policy_of("order")).value();
    const Operation at_other = other.operation(policy_of("order")).value();
    const auto reads = std::make_shared<std::atomic<int>>(0);
    slow->script([reads](const std::string& operation) {
        if (operation != "find") return Fault::none;
        std::this_thread::sleep_for(std::chrono::milliseconds(1'200));
        ++*reads;
        return Fault::none;
    });

    const Counting counting;
    Holding first(owner, at_owner, request_with("k"));
    auto duplicate =
        std::async(std::launch::async, [&] { return other.run(at_other, request_with("k"), counting.handler()); });
    int changes = 0;
    EXPECT_TRUE(test::eventually([&] {
        // Each change in the store makes the other engine read the awaited record.
        const Request request = request_with("other " + std::to_string(++changes));
        return owner.run(at_owner, request, counting.handler()).outcome == Outcome::fresh && *reads >= 3;
    }));
    first.finish();

    EXPECT_EQ(duplicate.get().response.body, "held");
    EXPECT_THAT(lines_with("is unavailable"), testing::IsEmpty());
    EXPECT_EQ(other.run(at_other, request_with("new"), counting.handler()).outcome, Outcome::fresh);
}

}  // namespace
}  // namespace nebis::testkit
