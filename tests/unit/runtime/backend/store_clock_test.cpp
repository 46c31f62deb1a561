// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/store_clock.hpp"

#include <gtest/gtest.h>

#include <chrono>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

/// A store whose clock is `ahead` of ours; each answer tells the time of one moment on its way.
struct FarClock {
    const std::chrono::steady_clock::time_point start{std::chrono::hours(1)};
    milliseconds here{0};
    milliseconds ahead{5'000};
    StoreClock clock;

    void ask(milliseconds there, milliseconds back) {
        const auto asked = start + here;
        here += there;
        const StoreMillis told = millis_of(start + here + ahead);
        here += back;
        clock.heard(told, asked, start + here);
    }
    /// How much too early we take the store's time to be.
    std::int64_t behind() const { return millis_of(start + here + ahead) - clock.at(start + here); }
};

TEST(StoreClock, nothing_is_known_before_the_first_answer) {
    const StoreClock clock;
    EXPECT_FALSE(clock.known());
    EXPECT_EQ(clock.at(std::chrono::steady_clock::now()), 0);
}

TEST(StoreClock, a_slow_reply_takes_nothing_from_what_a_quick_one_proved) {
    FarClock store;
    store.ask(milliseconds(1), milliseconds(400));
    EXPECT_EQ(store.behind(), 400);
    store.ask(milliseconds(1), milliseconds(2));
    EXPECT_EQ(store.behind(), 2);
    store.ask(milliseconds(300), milliseconds(400));
    EXPECT_EQ(store.behind(), 2);
}

TEST(StoreClock, a_clock_that_is_set_is_followed_either_way) {
    FarClock store;
    store.ask(milliseconds(1), milliseconds(1));
    store.ahead += std::chrono::hours(1);
    store.ask(milliseconds(1), milliseconds(3));
    EXPECT_EQ(store.behind(), 3);
    store.ahead -= std::chrono::hours(2);
    store.ask(milliseconds(1), milliseconds(4));
    EXPECT_EQ(store.behind(), 4);
}

/// As two clocks do that don't run at the same speed.
TEST(StoreClock, it_is_never_ahead_by_more_than_the_last_way_there) {
    FarClock store;
    store.ask(milliseconds(0), milliseconds(0));
    for (int step = 0; step < 100; ++step) {
        store.ahead -= milliseconds(1);
        store.ask(milliseconds(5), milliseconds(5));
        EXPECT_GE(store.behind(), -6) << step;
    }
}

}  // namespace
}  // namespace nebis::runtime
