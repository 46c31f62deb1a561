// SPDX-License-Identifier: Apache-2.0
#include "base/per_thread.hpp"

#include <gtest/gtest.h>

#include <thread>

namespace nebis {
namespace {

int destroyed = 0;

struct Counted {
    ~Counted() { ++destroyed; }
    int value = 0;
};

/// Wants its thread's `Counted` until its own end.
struct Late {
    ~Late() { PerThread<Counted>::get().value = 3; }
};

TEST(PerThread, each_has_its_own_until_it_ends) {
    PerThread<Counted>::get().value = 1;
    destroyed = 0;
    std::thread([] {
        EXPECT_EQ(PerThread<Counted>::there(), nullptr);
        EXPECT_EQ(PerThread<Counted>::get().value, 0);
        PerThread<Counted>::get().value = 2;
        EXPECT_EQ(PerThread<Counted>::there()->value, 2);
    }).join();
    EXPECT_EQ(destroyed, 1);
    EXPECT_EQ(PerThread<Counted>::get().value, 1);
}

TEST(PerThread, another_of_the_thread_may_use_it_while_it_is_destroyed) {
    (void)PerThread<Counted>::get();  // whose end comes first
    destroyed = 0;
    std::thread([] {
        (void)PerThread<Counted>::get();
        (void)PerThread<Late>::get();
    }).join();
    EXPECT_EQ(destroyed, 2);
}

}  // namespace
}  // namespace nebis
