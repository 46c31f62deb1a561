// SPDX-License-Identifier: Apache-2.0
#include "ways.hpp"

#include "in_turn.hpp"
#include "scarce_memory.hpp"
#include "support/eventually.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

/// The other ways through an engine: each call that one makes fails in its turn. The payment is made once whatever
/// happens, twice where an operator or the end of its retention made it free, and what was told is true.
namespace nebis::proof {
namespace {

class NthFailureOnTheWay : public InTurn, public testing::WithParamInterface<std::tuple<Way, bool>> {
protected:
    static const Way& way() { return std::get<Way>(GetParam()); }

    template <class Fail>
    void every_one(const std::string& what, Fail fail) {
        const auto journey = [] {
            std::unique_ptr<Journey> made;
            EXPECT_TRUE(test::eventually([&] {
                made = std::make_unique<Journey>(way(), std::get<bool>(GetParam()));
                return made->ready();
            }));
            return made;
        };
        InTurn::every_one(what, journey, fail);
    }
};

TEST_P(NthFailureOnTheWay, C49_every_call_to_a_part_fails_in_its_turn) {
    for (const bool for_ever : {false, true})
        for (const auto kind : {Trouble::Kind::refused, Trouble::Kind::lost_call, Trouble::Kind::lost_reply})
            every_one(std::string(to_string(kind)) + (for_ever ? " from call" : " call"),
                      [&](Journey& journey, int nth) {
                          // Its other calls have had their turn on other ways.
                          journey.trouble().begin(kind, nth, for_ever, way().slow ? "renew" : nullptr);
                          journey.go();
                          const bool met = journey.trouble().met();
                          journey.trouble().end();
                          return met;
                      });
    for (const char* const call : way().meets) {
        if (!call) continue;
        EXPECT_TRUE(spoilt_.contains(call)) << call << " was never called";
    }
}

TEST_P(NthFailureOnTheWay, fault_49_every_allocation_fails_in_its_turn) {
    for (const bool for_ever : {false, true})
        every_one(for_ever ? "from allocation" : "allocation", [&](Journey& journey, int nth) {
            const ScarceMemory memory(nth, for_ever);
            journey.go();
            if (!for_ever) journey.drain();
            if (ScarceMemory::met()) journey.note_lack_of_memory();
            return ScarceMemory::met();
        });
}

/// A part that says yes and does nothing.
struct Pretender {
    const char* way;
    const char* call;
    const char* complaint;
};

class PretenderOnTheWay : public testing::TestWithParam<Pretender> {};

TEST_P(PretenderOnTheWay, it_is_convicted) {
    const Way& way = *std::ranges::find(ways, std::string_view(GetParam().way), &Way::name);
    EXPECT_TRUE(test::eventually([&] {
        Journey journey(way, true);
        journey.trouble().begin(Trouble::Kind::pretended, 1, true, GetParam().call);
        return journey.ready() && convicts(GetParam().complaint, [&] {
                   journey.go();
                   journey.judge();
               });
    }));
}

INSTANTIATE_TEST_SUITE_P(Calls, PretenderOnTheWay,
                         testing::Values(Pretender{"renew_retry", "renew", "two pay at once"},
                                         Pretender{"purge_remembered", "evict", "1 + again_"}),
                         [](const auto& one) { return std::string(one.param.way); });

INSTANTIATE_TEST_SUITE_P(Ways, NthFailureOnTheWay, testing::Combine(testing::ValuesIn(ways), testing::Bool()),
                         [](const auto& one) {
                             return std::string(std::get<Way>(one.param).name) +
                                    (std::get<bool>(one.param) ? "_near" : "_far");
                         });

}  // namespace
}  // namespace nebis::proof
