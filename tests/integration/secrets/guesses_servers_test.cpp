// SPDX-License-Identifier: Apache-2.0
#include "faultproxy/fault_proxy.hpp"
#include "nebis/memory.hpp"
#include "nebis/nebis.hpp"
#include "nebis/redis.hpp"
#include "nebis/redis_store.hpp"
#include "support/guesses.hpp"
#include "support/mariadb_server.hpp"
#include "support/postgres_server.hpp"
#include "support/redis_server.hpp"
#include "support/redis_users.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

// Whoever guesses a key and another request learns nothing of the first one under it by how long the refusal takes.
namespace nebis::test {
namespace {

/// An engine that answers each request with its own body. With a `runner` the claim lies inside its transactions.
class Echo {
public:
    Echo(std::shared_ptr<Store> store, std::shared_ptr<Gate> gate, std::shared_ptr<TransactionRunner> runner = nullptr)
        : handler_(handler_in(std::move(runner))), engine_(engine_on(std::move(store), std::move(gate))) {
        Policy policy;
        policy.operation = "pay";
        if (handler_.runner()) policy.claim = Claim::inside;
        pay_ = engine_.operation(policy, handler_).value();
    }

    Answer ask(const std::string& key, const std::string& body) const {
        Request request{.method = "POST", .path = "/payments", .content_type = "application/json", .body = body};
        request.headers = {{"Idempotency-Key", key}};
        return engine_.run(pay_, request, handler_);
    }

private:
    static Handler handler_in(std::shared_ptr<TransactionRunner> runner) {
        const auto echo = [](const Request& given) { return Response{201, {}, given.body, false}; };
        if (!runner) return Handler([echo](const Request& given, Execution&) { return echo(given); });
        return Handler::atomic(std::move(runner),
                               [echo](const Request& given, void*, Execution&) { return echo(given); });
    }
    static Engine engine_on(std::shared_ptr<Store> store, std::shared_ptr<Gate> gate) {
        Engine::Parts parts;
        parts.store = std::move(store);
        parts.gate = std::move(gate);
        parts.configuration =
            "nebis: {idempotent: {local-cache-millis: 0, key-from-header: Idempotency-Key, store-request: true}}";
        parts.options.use_environment = false;
        return Engine::make(std::move(parts)).value();
    }

    const Handler handler_;
    const Engine engine_;
    Operation pay_;
};

// ---- databases: all that a refusal can tell comes over the wire

struct Database {
    const char* name;
    std::uint16_t (*port)();
    Echo (*echo)(const std::string& address);
};

const PostgresServer& postgres_server() {
    static const PostgresServer server;
    return server;
}
const MariadbServer& mariadb_server() {
    static const MariadbServer server;
    return server;
}

template <bool inside>
Echo on_postgres(const std::string& address) {
    auto options = postgres_server().options();
    options.addresses = {address};
    const postgres::Database database(options);
    const char* const table = inside ? "guessed_inside" : "guessed";
    return {postgres::store(database, table), nullptr, inside ? postgres::runner(database) : nullptr};
}
template <bool inside>
Echo on_mariadb(const std::string& address) {
    auto options = mariadb_server().options();
    options.addresses = {address};
    const mysql::Database database(options);
    const char* const table = inside ? "guessed_inside" : "guessed";
    return {mysql::store(database, table), nullptr, inside ? mysql::runner(database) : nullptr};
}

const Database databases[] = {
    {"postgres", [] { return postgres_server().port(); }, on_postgres<false>},
    {"postgres_inside", [] { return postgres_server().port(); }, on_postgres<true>},
    {"mariadb", [] { return mariadb_server().port(); }, on_mariadb<false>},
    {"mariadb_inside", [] { return mariadb_server().port(); }, on_mariadb<true>},
};

class GuessesOnDatabases : public testing::TestWithParam<Database> {};

TEST_P(GuessesOnDatabases, C56_a_mismatch_fetches_nothing_of_the_first_request) {
    const std::string first = R"({"note":")" + std::string(200'000, 'x') + "\"}";
    faultproxy::FaultProxy way(GetParam().port());
    const Echo echo = GetParam().echo(way.address());
    ASSERT_EQ(echo.ask("a", first).outcome, Outcome::fresh);
    ASSERT_TRUE(echo.ask("a", first).response.body == first);
    way.cut();
    // From now on no connection brings more than that in all its life.
    way.set(faultproxy::Way::to_client, {.cut_after = 100'000});
    EXPECT_EQ(echo.ask("a", R"({"note":"?"})").outcome, Outcome::mismatch);
    EXPECT_EQ(echo.ask("a", first).outcome, Outcome::unavailable) << "then this way of looking sees nothing";
}

INSTANTIATE_TEST_SUITE_P(On, GuessesOnDatabases, testing::ValuesIn(databases),
                         [](const auto& one) { return one.param.name; });

// ---- Redis compares for itself: a script that looks at the first answer takes longer for a longer one

TEST(GuessesOnRedis, C56_how_long_a_mismatch_takes_says_nothing_of_the_first_request) {
    const RedisServer server;
    redis::Options front;
    front.addresses = {server.address()};
    redis::StoreOptions behind{.require_durable_commits = false};
    behind.servers = front;
    front.credentials = test::redis_lock_user();
    behind.servers.credentials = test::redis_store_user();
    for (const Echo& echo :
         {Echo(redis::store(behind).value(), nullptr), Echo(memory::store(), redis::gate(front).value())})
        expect_that_guesses_tell_nothing(
            500, [&](const std::string& key, const std::string& body) { return echo.ask(key, body); });
}

}  // namespace
}  // namespace nebis::test
