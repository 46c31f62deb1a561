// SPDX-License-Identifier: Apache-2.0
#include "in_turn.hpp"
#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "parts.hpp"
#include "scarce_memory.hpp"
#include "stage.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

/// Each call to store, lock service and executor, and each allocation, fails in its turn: the first, the second, and so
/// on until a request gets by without meeting it; once, and from then on. After each the promises are looked at:
/// nothing is paid twice, no success stands without its record, no key is held beyond its lease, everybody has an
/// answer.
namespace nebis::proof {
namespace {

using std::chrono::milliseconds;

class NthFailure : public InTurn, public testing::WithParamInterface<std::tuple<Shape, bool>> {
protected:
    static Shape shape() { return std::get<Shape>(GetParam()); }
    static bool near() { return std::get<bool>(GetParam()); }

    template <class Fail>
    void every_one(const std::string& what, Fail fail) {
        InTurn::every_one(
            what, [] { return std::make_unique<Stage>(near()); }, fail);
    }
};

TEST_P(NthFailure, C49_every_call_to_a_part_fails_in_its_turn) {
    for (const bool for_ever : {false, true})
        for (const auto kind : {Trouble::Kind::refused, Trouble::Kind::lost_call, Trouble::Kind::lost_reply})
            every_one(for_ever ? "from call" : "call", [&](Stage& stage, int nth) {
                stage.trouble().begin(kind, nth, for_ever);
                stage.call(shape());
                const bool met = stage.trouble().met();
                stage.trouble().end();
                return met;
            });
    if (near()) return;  // then the store's clock is in its answers, and nobody asks for it
    EXPECT_TRUE(spoilt_.contains("now")) << "the store's clock never failed";
}

/// It bounds how late a begin may arrive, and nothing else needs it.
TEST(NoClock, C49_a_store_that_never_tells_its_time_is_used_all_the_same) {
    EXPECT_TRUE(test::eventually([] {
        Stage stage(false);
        stage.trouble().begin(Trouble::Kind::refused, 1, true, "now");
        stage.call(Shape::blocking);
        const bool paid = stage.arrived();
        stage.drain();
        stage.judge();
        return paid && stage.trouble().met();
    })) << "nobody can pay";
}

/// Memory that never comes back is asked of callers who wait on their own thread, and of parts that are near. Others
/// may wait until it does: proof/coverage.md.
TEST_P(NthFailure, fault_49_every_allocation_fails_in_its_turn) {
    const bool outlives_all = near() || shape() == Shape::blocking || shape() == Shape::crowd;
    const milliseconds once{0}, lasting = outlives_all ? milliseconds(std::chrono::hours(1)) : milliseconds(4);
    for (const auto lasts : {once, lasting})
        every_one(lasts == once ? "allocation" : "from allocation", [&](Stage& stage, int nth) {
            const ScarceMemory memory(nth, lasts);
            stage.call(shape());
            if (lasts == once || !outlives_all) stage.drain();
            return ScarceMemory::met();
        });
}

INSTANTIATE_TEST_SUITE_P(Shapes, NthFailure, testing::Combine(testing::ValuesIn(shapes), testing::Bool()),
                         [](const auto& one) {
                             return std::string(to_string(std::get<Shape>(one.param))) +
                                    (std::get<bool>(one.param) ? "_near" : "_far");
                         });

/// Whoever stops an engine waits for its threads. One of those can't, and here it can't start another thread either.
TEST(NoMemory, fault_49_the_last_handle_dies_on_a_thread_of_its_engine) {
    Engine::Parts parts;
    parts.store = store_in(std::make_shared<Trouble>(), memory::store(), false);
    parts.options.use_environment = false;
    parts.log = test::quiet_log;
    const auto last = std::make_shared<std::optional<Engine>>(Engine::make(std::move(parts)).value());
    Policy policy;
    policy.operation = "pay";
    policy.key = fields({"/key"});
    const Operation pay = (*last)->operation(policy).value();
    std::promise<bool> ended;
    const Plenty here;  // on this thread; the callback runs on the engine's
    (*last)->run_async(pay, Request{.content_type = "application/json", .body = R"({"key": "a"})"},
                       Handler([](const Request&, Execution&) { return Response{}; }), inline_executor(),
                       [&](const Answer&) {
                           {
                               const ScarceMemory none(1, true);
                               last->reset();
                           }
                           ended.set_value(ScarceMemory::met());
                       });
    auto met = ended.get_future();
    ASSERT_EQ(met.wait_for(std::chrono::seconds(30)), std::future_status::ready);
    EXPECT_TRUE(met.get()) << "another thread waited for it";
}

}  // namespace
}  // namespace nebis::proof
