// SPDX-License-Identifier: Apache-2.0
#include "nebis/redis.hpp"
#include "support/crowd.hpp"
#include "support/postgres_server.hpp"
#include "support/redis_server.hpp"
#include "support/redis_users.hpp"

#include <gtest/gtest.h>

#include <thread>

// What a failover leaves when the old master never hears of it: two masters, and instances that hold to either.
namespace {

using namespace nebis;
using nebis::test::Crowd;
using nebis::test::PostgresServer;
using nebis::test::RedisServer;

std::shared_ptr<Gate> gate_at(const RedisServer& server) {
    redis::Options options;
    options.addresses = {server.address()};
    options.credentials = nebis::test::redis_lock_user();
    return redis::gate(options).value();
}

TEST(RedisSplit, fault_26_instances_at_two_masters_of_one_table_double_nothing) {
    constexpr std::size_t keys = 200;
    PostgresServer database;
    const RedisServer old_master;
    const RedisServer new_master({"--replicaof", "127.0.0.1 " + std::to_string(old_master.port())});
    ASSERT_TRUE(old_master.has_replica());
    new_master.ask({"REPLICAOF", "NO", "ONE"});
    Crowd crowd(keys);
    for (const auto* master : {&old_master, &new_master})
        crowd.join(postgres::store(database.options()), gate_at(*master));
    crowd.run([] {});
    crowd.expect_one_effect_and_its_answer_for_each_client();
    for (const auto* master : {&old_master, &new_master})
        EXPECT_GT(master->ask({"DBSIZE"}).integer, 0) << "each was somebody's lock service";
}

}  // namespace
