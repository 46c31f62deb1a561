// SPDX-License-Identifier: Apache-2.0
#include "redis_client/backoff.hpp"

#include "nebis/redis.hpp"
#include "support/fake_redis.hpp"

#include <gtest/gtest.h>

#include <set>
#include <string>

// A server that is away is left alone for longer and longer, and not by all at the same time.
namespace {

using namespace nebis;
using nebis::redis::Address;
using nebis::redis::Backoff;
using std::chrono::milliseconds;

const Address there{"10.0.0.1", 6379};

/// How long nobody may try after a failure at `now`.
milliseconds pause_after_failure(Backoff& backoff, Backoff::Clock::time_point now) {
    backoff.failed(there, now);
    milliseconds pause{0};
    while (!backoff.may_try(there, now + pause)) ++pause;
    return pause;
}

TEST(RedisBackoff, pauses_double_up_to_a_bound_and_a_success_ends_them) {
    const auto now = Backoff::Clock::now();
    Backoff backoff;
    milliseconds length = Backoff::shortest;
    for (int failures = 0; failures < 12; ++failures) {
        const auto pause = pause_after_failure(backoff, now);
        EXPECT_GE(pause, length / 2) << failures;
        EXPECT_LE(pause, length) << failures;
        length = std::min(length * 2, Backoff::longest);
    }
    EXPECT_TRUE(backoff.may_try({"10.0.0.2", 6379}, now)) << "another server has nothing to do with it";
    backoff.succeeded(there);
    EXPECT_TRUE(backoff.may_try(there, now));
    EXPECT_LE(pause_after_failure(backoff, now), Backoff::shortest) << "from the beginning";
}

TEST(RedisBackoff, instances_that_failed_together_come_back_apart) {
    const auto now = Backoff::Clock::now();
    std::set<milliseconds> pauses;
    for (int instance = 0; instance < 64; ++instance) {
        Backoff backoff;
        for (int failures = 0; failures < 6; ++failures) backoff.failed(there, now);
        pauses.insert(pause_after_failure(backoff, now));
    }
    EXPECT_GT(pauses.size(), 16U);
    EXPECT_GT(*pauses.rbegin() - *pauses.begin(), Backoff::longest / 8);
}

TEST(RedisBackoff, a_server_that_hangs_up_is_called_a_few_times_a_second_however_often_it_is_wanted) {
    nebis::test::FakeRedis server([](const auto&) { return nebis::test::FakeRedis::Says("", true); });
    const auto gate = redis::gate({.addresses = {server.address()}}).value();
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    int wanted = 0;
    for (; std::chrono::steady_clock::now() < until; ++wanted) ASSERT_FALSE(gate->open(until));
    EXPECT_GT(wanted, 1'000);
    EXPECT_GE(server.connections(), 2);
    EXPECT_LE(server.connections(), 12) << "10, 20, 40 ms and so on, at least half of each";
}

}  // namespace
