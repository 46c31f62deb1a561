// SPDX-License-Identifier: Apache-2.0
#include "nebis/nebis.hpp"
#include "nebis/redis.hpp"
#include "nebis/sqlite.hpp"
#include "support/redis_server.hpp"
#include "support/temporary_folder.hpp"

#include <gtest/gtest.h>

namespace nebis::test {
namespace {

/// Two instances on one table and one Redis, as during the switch to `skip-atomic`.
class RedisSkipAtomic : public testing::Test {
protected:
    struct Instance {
        Engine engine;
        Operation operation;
    };

    Instance open(const std::string& lock_flag) const {
        Engine::Parts parts;
        sqlite::add_to(parts.drivers);
        redis::add_to(parts.drivers);
        parts.options.use_environment = false;
        parts.options.sets = {"service=shop",
                              "local-cache-millis=0",
                              "budget-millis=20s",
                              "lock-expire-millis=60s",
                              "datasources.primary.driver=sqlite",
                              "datasources.primary.path=" + folder_.file("shop.db"),
                              "datasources.primary.create-schema=true",
                              "lock.driver=redis",
                              "lock.address=" + redis_.address(),
                              "lock.username=nebis-lock",
                              "lock.password=lock-secret",
                              "lock." + lock_flag + "=true"};
        const Engine engine = Engine::make(std::move(parts)).value();
        Policy policy{.operation = "order", .key = header("Key")};
        policy.mode = Mode::atomic;
        policy.claim = Claim::before;
        return {engine, engine.operation(policy).value()};
    }

    /// Returns the number of the run that gave the response.
    std::string send(const Instance& instance) {
        const auto body = [&](const Request&, void*, Execution&) { return Response{201, {}, std::to_string(++runs_)}; };
        const auto runner = sqlite::runner(sqlite::Database::open(instance.engine).value());
        return instance.engine.run(instance.operation, request_, Handler::atomic(runner, body)).response.body;
    }

    /// A ticket expires with the lease, and a response later.
    bool has_cached_response() const {
        const char* const read_ttl =
            "local key = redis.call('keys', '*record*')[1] return key and redis.call('ttl', key) or 0";
        return redis_.ask({"EVAL", read_ttl, "0"}).integer > 60;
    }

    RedisServer redis_;
    TemporaryFolder folder_;
    const Request request_{.headers = {{"Key", "k"}}};
    int runs_ = 0;
};

TEST_F(RedisSkipAtomic, a_request_leaves_nothing_in_redis_and_is_replayed_by_both_instances) {
    const Instance skipping = open("skip-atomic");
    EXPECT_EQ(send(skipping), "1");
    EXPECT_EQ(send(skipping), "1");
    EXPECT_EQ(redis_.ask({"DBSIZE"}).integer, 0);
    EXPECT_EQ(send(open("cache-only")), "1");
}

TEST_F(RedisSkipAtomic, a_purge_removes_what_another_instance_has_cached) {
    const Instance skipping = open("skip-atomic"), caching = open("cache-only");
    ASSERT_TRUE(eventually([&] { return send(caching) == "1" && has_cached_response(); }));
    EXPECT_TRUE(skipping.engine.purge(skipping.operation, request_, "a test order").value());
    EXPECT_FALSE(has_cached_response());
    EXPECT_EQ(send(caching), "2");
    EXPECT_EQ(send(skipping), "2");
}

TEST_F(RedisSkipAtomic, without_redis_requests_work_and_a_purge_deletes_nothing) {
    const Instance skipping = open("skip-atomic");
    redis_.kill();
    EXPECT_EQ(send(skipping), "1");
    EXPECT_FALSE(skipping.engine.purge(skipping.operation, request_, "a test order").has_value());
    EXPECT_EQ(send(skipping), "1");
}

}  // namespace
}  // namespace nebis::test
