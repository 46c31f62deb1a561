// SPDX-License-Identifier: Apache-2.0
#include "fixture.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <map>
#include <thread>

namespace nebis::test::mongo {
namespace {

using ::testing::HasSubstr;
using Kind = BeginOutcome::Kind;

/// Two sessions race for each key, and note what the store has acknowledged.
class Load {
public:
    explicit Load(Store& store) {
        for (unsigned char owner = 0; owner < 8; ++owner)
            threads_.emplace_back([this, owner, session = store.open(soon()).value()](const std::stop_token& stop) {
                for (int n = 0; !stop.stop_requested(); ++n)
                    request(*session, std::to_string(owner / 2) + "-" + std::to_string(n), owner);
            });
    }
    bool advances() const {
        return eventually([this, goal = finishes_ + 200] { return finishes_ >= goal; }, std::chrono::seconds(120));
    }

    struct Acknowledged {
        std::uint64_t version;
        bool finished;
    };
    std::map<std::string, Acknowledged> stop() {
        threads_.clear();
        return acknowledged_;
    }

private:
    void request(StoreSession& session, const std::string& key, unsigned char owner) {
        const auto begun = claim(session, key, owner);
        if (!begun || begun->kind != Kind::acquired) return;
        const auto finished = complete(session, key, *begun);
        EXPECT_TRUE(!finished || finished->applied) << key << " lost its claim";
        const std::lock_guard lock(mutex_);
        EXPECT_TRUE(acknowledged_.insert({key, {begun->version, finished.has_value()}}).second)
            << key << " was claimed twice";
        if (finished) ++finishes_;
    }

    std::atomic<int> finishes_ = 0;
    std::mutex mutex_;  // guards acknowledged_
    std::map<std::string, Acknowledged> acknowledged_;
    std::vector<std::jthread> threads_;
};

TEST(MongoReplicaSet, failovers_lose_no_acknowledged_write) {
    Server servers("mongodb-replicated");
    Client client(replica_set_url(servers));
    const auto primary = [&] {
        const mongodb::Doc hello = client.administer(R"({"hello": 1})");
        for (const std::string& member : servers.members())
            if (servers.address(member) == hello.view().text("me")) return member;
        throw ServerError("the primary is not a member");
    };
    const auto store = created(replica_set_url(servers));
    Load load(*store);
    ASSERT_TRUE(load.advances());
    for (int round = 0; round < 2; ++round) {
        const std::string killed = primary();
        servers.kill(killed);
        ASSERT_TRUE(load.advances());
        servers.start(killed);
    }
    const auto session = store->open(soon()).value();
    for (const auto& [key, wanted] : load.stop()) {
        const BeginOutcome retry = claim(*session, key, 99).value();
        EXPECT_EQ(retry.version, wanted.version) << key;
        if (!wanted.finished) continue;
        EXPECT_EQ(retry.record.value().response.value().body, key);
    }

    const std::string last = primary();
    for (const std::string& member : servers.members()) {
        if (member == last) continue;
        const auto direct = mongodb::store({.url = url(servers.address(member))}).value();
        EXPECT_THAT(error_text(direct->verify(soon())), HasSubstr("add replicaSet"));
        servers.kill(member);
    }
    EXPECT_FALSE(claim(*session, "no majority", 1, std::chrono::steady_clock::now() + std::chrono::seconds(1)));
}

std::string router_url() {
    static const std::string made = [] {
        std::string router = url(Server::shared("mongodb-sharded").address("mongodb-sharded-router"));
        created(router);
        Client client(router);
        client.administer(R"({"shardCollection": "shop.idempotent_record", "key": {"_id": 1}})");
        // The suites' keys fall on both sides.
        client.administer(R"({"moveRange": "shop.idempotent_record", "min": {"_id": "k2"}, "toShard": "second"})");
        client.administer(R"({"moveRange": "shop.idempotent_record", "max": {"_id": "k2"}, "toShard": "config"})");
        return router;
    }();
    return made;
}

TEST(MongoRouter, shard_key_must_be_the_id) {
    const auto store = created(router_url(), "by_status");
    EXPECT_EQ(error_text(store->verify(soon())), "no error");
    Client(router_url()).administer(R"({"shardCollection": "shop.by_status", "key": {"status": 1}})");
    EXPECT_THAT(error_text(store->verify(soon())), HasSubstr("reshard"));
}

std::string standalone_url() {
    const Server& server = Server::shared("mongodb-tls");
    return url(server.address(), "&tls=true&tlsCAFile=" + server.ca());
}

[[maybe_unused]] const bool registered =
    register_suites<router_url>("mongos") && register_suites<standalone_url>("mongodb_standalone");

}  // namespace
}  // namespace nebis::test::mongo
