// SPDX-License-Identifier: Apache-2.0
#include "nebis/redis.hpp"
#include "support/crowd.hpp"
#include "support/redis_users.hpp"
#include "support/sql_server.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>

// A server that stands still for longer than every lease, budget and time-out: moved to another host, or its disk
// hangs.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::milliseconds;
using std::chrono::seconds;

class StandStill : public testing::TestWithParam<const char*> {
protected:
    /// Two instances are asked all the while; everybody has one effect and its answer in the end.
    void nothing_is_doubled_or_lost_while(Server& one) {
        Crowd crowd(6'000, seconds(180));
        for (int instance = 0; instance < 2; ++instance) {
            redis::Options front;
            front.addresses = {redis.address()};
            front.credentials = redis_lock_user();
            crowd.join(database->store(database->server().address(), "standing"), redis::gate(front).value());
        }
        crowd.run([&] {
            std::this_thread::sleep_for(milliseconds(300));
            one.pause();
            std::this_thread::sleep_for(seconds(60));
            EXPECT_TRUE(&one == &redis || crowd.busy()) << "they waited for it";
            one.resume();
        });
        crowd.expect_one_effect_and_its_answer_for_each_client();
    }

    const std::unique_ptr<SqlServer> database = SqlServer::start(GetParam());
    Server redis{"redis", /*quick=*/true};
};

TEST_P(StandStill, fault_47_a_database_that_stands_still_for_a_minute_doubles_and_loses_nothing) {
    nothing_is_doubled_or_lost_while(database->server());
}

TEST_P(StandStill, fault_47_a_Redis_that_stands_still_for_a_minute_doubles_and_loses_nothing) {
    nothing_is_doubled_or_lost_while(redis);
}

INSTANTIATE_TEST_SUITE_P(On, StandStill, testing::Values("postgres", "mariadb"),
                         [](const auto& about) { return about.param; });

}  // namespace
