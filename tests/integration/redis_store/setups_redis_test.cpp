// SPDX-License-Identifier: Apache-2.0
#include "support/fake_redis.hpp"
#include "support/redis_cluster.hpp"
#include "support/redis_sentinels.hpp"
#include "table.hpp"

#include <gmock/gmock.h>

#include <string>
#include <vector>

// Server set-ups in which the store must not lose a record, or must refuse to start.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

const Response created{201, {}, "created", false};

redis::StoreOptions with_one_replica(redis::StoreOptions options, milliseconds timeout) {
    options.wait_replicas = 1;
    options.wait_timeout = timeout;
    return options;
}

/// The text of the error with which `verify` refuses, or "accepted".
std::string verdict_of(const redis::StoreOptions& options) {
    const auto verified = redis::store(options).value()->verify(soon());
    return verified ? "accepted" : verified.error().code() + ": " + verified.error().text();
}

class RedisStoreReplica : public testing::Test {
protected:
    void SetUp() override { ASSERT_TRUE(master.has_replica()); }

    RedisServer master;
    RedisServer replica{{"--replicaof", "127.0.0.1 " + std::to_string(master.port())}};
};

TEST_F(RedisStoreReplica, a_read_is_not_confirmed_while_the_replica_lacks_the_record) {
    const auto options = with_one_replica(store_at(master.address()), milliseconds(100));
    replica.pause();
    ASSERT_EQ(Table(options).begin("k").error().code(), "redis-unconfirmed");

    // Each Table has a new connection, which has written nothing.
    const auto found = Table(options).find("k");
    ASSERT_FALSE(found) << "a failover would lose this record";
    EXPECT_EQ(found.error().code(), "redis-unconfirmed");
    const auto repeated = Table(options).begin("k");
    ASSERT_FALSE(repeated) << "the owner would run its handler";
    EXPECT_EQ(repeated.error().code(), "redis-unconfirmed");

    replica.resume();
    EXPECT_TRUE(is(Table(with_one_replica(options, seconds(15))).begin("k"), BeginOutcome::Kind::in_progress));
    EXPECT_TRUE(master.ask({"KEYS", "*confirm*"}).elements.empty());
}

TEST_F(RedisStoreReplica, a_master_that_is_out_of_memory_still_confirms_finishes_and_replays) {
    const Table table(with_one_replica(store_at(master.address()), seconds(15)));
    const auto begun = table.begin("k");
    ASSERT_TRUE(acquired(begun));
    master.ask({"CONFIG", "SET", "maxmemory", "1"});
    const auto finished = table.finish(finish_of("k", begun->version, created));
    ASSERT_TRUE(finished) << finished.error().text();
    const auto both = table.begin({begin_of("k", 2), begin_of("new", 2)});
    EXPECT_TRUE(is(both[0], BeginOutcome::Kind::finished));
    ASSERT_FALSE(both[1]);
    EXPECT_EQ(both[1].error().code(), "redis-oom") << both[1].error().text();
}

TEST_F(RedisStoreReplica, a_replica_is_refused_even_if_it_accepts_writes) {
    EXPECT_THAT(verdict_of(store_at(replica.address())), HasSubstr("redis-readonly"));
    replica.ask({"CONFIG", "SET", "replica-read-only", "no"});
    EXPECT_THAT(verdict_of(store_at(replica.address())), HasSubstr("`address` must name the master"));
}

TEST(RedisStoreSetup, a_cluster_does_not_confirm_a_read_while_the_replica_lacks_the_record) {
    Cluster cluster;
    redis::StoreOptions options{.require_durable_commits = false};
    options.servers = cluster.options(redis_store_user());
    const auto patient = with_one_replica(options, seconds(15));
    ASSERT_TRUE(eventually([&] { return Table(patient).begin("k").has_value(); }));
    std::vector<RedisServer*> replicas;
    for (std::size_t i = 0; i < nodes; ++i)
        if (cluster.node(i).ask({"ROLE"}).elements.at(0).text != "master") replicas.push_back(&cluster.node(i));
    for (RedisServer* replica : replicas) replica->pause();
    options = with_one_replica(options, milliseconds(100));
    ASSERT_FALSE(Table(options).begin("lost"));
    EXPECT_FALSE(Table(options).find("lost"));
    for (RedisServer* replica : replicas) replica->resume();
    EXPECT_TRUE(eventually([&] { return Table(patient).find("lost").has_value(); }));
}

TEST(RedisStoreSetup, a_planned_failover_is_followed_while_the_old_master_still_accepts_writes) {
    Sentinels all;
    redis::StoreOptions options{.require_durable_commits = false};
    options.servers = all.options(redis_store_user());
    const Table table(options);
    ASSERT_TRUE(acquired(table.begin("before")));
    ASSERT_TRUE(all.master().has_replica());

    // The Sentinels cannot demote the old master, so no error and no closed connection reveals the failover.
    all.master().ask({"ACL", "SETUSER", "default", "-slaveof", "-replicaof", "-multi", "-exec", "-config"});
    all.master().ask({"ACL", "SETUSER", "default", "-client"});
    ASSERT_TRUE(eventually([&] { return !all.sentinel(0).ask({"SENTINEL", "FAILOVER", "main"}, true).is_error(); }));
    ASSERT_TRUE(eventually([&] { return all.have_switched(); }));
    const auto on = [&](const RedisServer& server, const std::string& key) {
        return server.ask({"EXISTS", table.row(key)}).integer == 1;
    };
    int attempt = 0;
    ASSERT_TRUE(eventually([&] {
        const std::string key = "during-" + std::to_string(++attempt);
        return acquired(table.begin(key)) && on(all.replica(), key);
    }));

    for (int i = 0; i < 72; ++i) {
        const std::string key = "after-" + std::to_string(i);
        ASSERT_TRUE(acquired(table.begin(key)));
        EXPECT_TRUE(on(all.replica(), key) && !on(all.master(), key)) << key;
    }
    EXPECT_TRUE(is(table.begin("before", 2), BeginOutcome::Kind::in_progress));
    EXPECT_EQ(all.master().ask({"ROLE"}).elements.at(0).text, "master");
}

TEST(RedisStoreSetup, two_addresses_without_a_topology_are_refused) {
    auto options = store_at("127.0.0.1:1");
    options.servers.addresses.emplace_back("127.0.0.1:2");
    const auto refused = redis::store(options);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind(), ErrorKind::misconfigured);
    EXPECT_THAT(refused.error().hint(), HasSubstr("topology: sentinel"));
}

TEST(RedisStoreSetup, a_finished_record_expires_a_day_after_its_retention) {
    const RedisServer server;
    const Table table(server);
    const auto finished = table.finish(finish_of("k", table.begin("k").value().version, created));
    ASSERT_TRUE(finished && finished->applied);
    constexpr std::int64_t hour = 3'600'000;
    EXPECT_THAT(server.ask({"PTTL", table.row("k")}).integer,
                testing::AllOf(testing::Gt(24 * hour), testing::Le(25 * hour)));
}

TEST(RedisStoreSetup, a_user_that_lacks_a_write_right_is_refused_until_it_is_granted) {
    const RedisServer server;
    const auto options = store_at(server.address());
    const std::string user = options.servers.credentials.username;
    ASSERT_EQ(verdict_of(options), "accepted");
    for (const std::string command : {"zrem", "set", "del", "mset", "setrange", "zadd", "pexpireat", "eval"}) {
        server.ask({"ACL", "SETUSER", user, "-" + command});
        EXPECT_THAT(verdict_of(options), HasSubstr("lacks a required permission")) << command;
        server.ask({"ACL", "SETUSER", user, "+" + command});
    }
    EXPECT_EQ(verdict_of(options), "accepted");
    server.ask({"ACL", "SETUSER", user, "-@write"});
    EXPECT_THAT(verdict_of(options), HasSubstr("lacks a required permission"));
}

TEST(RedisStoreSetup, a_master_that_refuses_writes_is_refused) {
    const RedisServer server;
    const auto options = store_at(server.address());
    ASSERT_EQ(verdict_of(options), "accepted");
    server.ask({"CONFIG", "SET", "min-replicas-to-write", "1"});
    // Redis 6 does not apply this setting to scripts.
    const bool is_redis_6 = server.ask({"INFO", "server"}).text.find("redis_version:6.") != std::string::npos;
    EXPECT_EQ(acquired(Table(options).begin("k")), is_redis_6);
    EXPECT_THAT(verdict_of(options), HasSubstr(is_redis_6 ? "accepted" : "min-replicas-to-write"));
}

TEST(RedisStoreSetup, a_server_that_is_out_of_memory_starts_with_a_warning) {
    const RedisServer server;
    const auto store = redis::store(store_at(server.address())).value();
    ASSERT_TRUE(store->verify(soon()));
    server.ask({"CONFIG", "SET", "maxmemory", "1"});
    ASSERT_TRUE(store->verify(soon()));
    EXPECT_THAT(store->cautions(), testing::Contains(HasSubstr("out of memory")));
}

/// A server of that version, which answers scripts with `script_reply`.
FakeRedis::Script fake_server(const std::string& version, const std::string& script_reply) {
    return [=](const FakeRedis::Command& command) -> std::string {
        const std::string info = "# Server\r\nredis_version:" + version + "\r\nrole:master\r\nmaxmemory:0\r\n";
        if (command[0] == "INFO") return "$" + std::to_string(info.size()) + "\r\n" + info + "\r\n";
        return command[0].starts_with("EVAL") ? script_reply : "+OK\r\n";
    };
}

TEST(RedisStoreSetup, a_server_older_than_6_0_is_refused) {
    const FakeRedis server(fake_server("5.0.14", ":1\r\n"));
    EXPECT_THAT(verdict_of(store_at(server.address())), HasSubstr("Redis 6.0 or newer"));
}

TEST(RedisStoreSetup, a_proxy_that_wants_literal_keys_is_refused_with_its_setting) {
    const FakeRedis proxy(fake_server("7.0.0", "-ERR bad lua script for redis cluster, keys must be in KEYS\r\n"));
    EXPECT_THAT(verdict_of(store_at(proxy.address())), HasSubstr("script_check_enable"));
}

}  // namespace
