// SPDX-License-Identifier: Apache-2.0
#include "door.hpp"
#include "payload/cache_only.hpp"
#include "support/redis_users.hpp"
#include "support/servers.hpp"

#include <gtest/gtest.h>

namespace nebis::test {
namespace {

using Kind = EnterOutcome::Kind;

Deadline patiently() { return std::chrono::steady_clock::now() + std::chrono::seconds(30); }

class RedisCacheOnly : public testing::TestWithParam<std::string> {
protected:
    static redis::Options options() {
        const Server& server = Server::shared(GetParam());
        redis::Options made;
        made.addresses = {server.address(GetParam() == "twemproxy" ? "twemproxy-proxy" : server.members().front())};
        if (GetParam() == "redis-cluster") made.topology = redis::Topology::cluster;
        made.credentials = GetParam() == "twemproxy" ? redis_admin() : redis_lock_user();
        if (GetParam() == "redis-acl") made.credentials = {"app", "app-secret"};
        made.connect_timeout = std::chrono::seconds(20);
        made.cache_only = true;
        return made;
    }

    Kind read(std::string_view key, unsigned char who, const RequestHash& hash = {}) {
        const EnterRequest request{key, owner(who), hash, 60'000};
        Result<EnterOutcome> out = EnterOutcome();
        cache().enter({&request, 1}, {&out, 1}, patiently());
        return out.value().kind;
    }

    bool fill(std::string_view key, unsigned char who, bool succeeded = true) {
        const CachedResult result = result_of(key, std::string(key));
        const LeaveRequest request{key, owner(who), succeeded ? &result : nullptr, 60'000};
        Result<bool> out = false;
        cache().leave({&request, 1}, {&out, 1}, patiently());
        return out.value();
    }

    void begin_purge(std::string_view key) {
        const Owner purger = owner(99);
        session_->evict(key, &purger, 60'000, patiently()).value();
    }
    void end_purge(std::string_view key) { session_->evict(key, nullptr, 0, patiently()).value(); }
    GateSession& cache() { return payload::without_locks(*session_); }

private:
    std::unique_ptr<GateSession> session_ = redis::gate(options()).value()->open(patiently()).value();
};

TEST_P(RedisCacheOnly, each_key_of_a_batch_gets_its_own_result) {
    std::vector<std::string> keys(40);
    std::vector<EnterRequest> requests;
    for (std::size_t i = 0; i < keys.size(); ++i) {
        keys[i] = "batch-" + std::to_string(i);
        ASSERT_EQ(read(keys[i], 1), Kind::granted);
        ASSERT_TRUE(fill(keys[i], 1, i % 2 == 0));
        requests.push_back({keys[i], owner(2), {}, 60'000});
    }
    std::vector<Result<EnterOutcome>> out(keys.size(), EnterOutcome());
    cache().enter(requests, out, patiently());
    for (std::size_t i = 0; i < keys.size(); i += 2) {
        EXPECT_EQ(out[i].value().result.value().response.body, keys[i]);
        EXPECT_EQ(out[i + 1].value().kind, Kind::granted);
    }
    RequestHash other;
    other.digest[0] = 1;
    EXPECT_EQ(read(keys[0], 3, other), Kind::held);
}

TEST_P(RedisCacheOnly, a_response_from_before_a_purge_is_not_cached_after_it) {
    ASSERT_EQ(read("purged", 1), Kind::granted);
    begin_purge("purged");
    EXPECT_EQ(read("purged", 2), Kind::held) << "its record is about to be deleted";
    end_purge("purged");
    EXPECT_FALSE(fill("purged", 1));
    EXPECT_EQ(read("purged", 3), Kind::granted);
    EXPECT_FALSE(fill("purged", 2));
    EXPECT_EQ(read("purged", 4), Kind::held);
}

TEST_P(RedisCacheOnly, shares_results_with_an_instance_that_locks) {
    Door locking(options());
    ASSERT_EQ(read("theirs", 1), Kind::granted);
    const EnterOutcome entered = locking.enter("theirs", 2).value();
    EXPECT_EQ(entered.kind, Kind::granted) << "a ticket is no lock";
    EXPECT_FALSE(entered.unreadable_result);
    const CachedResult result = result_of("theirs");
    ASSERT_TRUE(locking.leave("theirs", 2, &result).value());
    EXPECT_FALSE(fill("theirs", 1, false));
    EXPECT_EQ(read("theirs", 3), Kind::finished);

    ASSERT_EQ(read("ours", 1), Kind::granted);
    ASSERT_TRUE(fill("ours", 1));
    EXPECT_EQ(locking.enter("ours", 2).value().kind, Kind::finished);
}

INSTANTIATE_TEST_SUITE_P(On, RedisCacheOnly, testing::Values("redis", "redis-acl", "redis-cluster", "twemproxy"));

}  // namespace
}  // namespace nebis::test
