// SPDX-License-Identifier: Apache-2.0
// A store that accepts no writes still replays, also beside new keys and between health checks.
#include "instance.hpp"
#include "nebis/health.hpp"
#include "nebis/redis_store.hpp"
#include "nebis/sqlite.hpp"
#include "support/eventually.hpp"
#include "support/small_disk.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <random>
#include <sstream>
#include <string>
#include <vector>

namespace {

using namespace nebis;

/// A request that fills pages, and that no server can compress.
BatchItem large_order(int number) {
    std::minstd_rand random(7);
    std::string note(5'000, ' ');
    for (char& one : note) one = static_cast<char>('a' + random() % 26);
    Request request = test::order_request("k" + std::to_string(number));
    request.body = R"({"note":")" + note + "\"}";
    return {request};
}

void fill_disk(const test::SmallDisk& disk) {
    std::ofstream file(disk.folder() + "/ballast", std::ios::binary);
    const std::string block(4'096, 'x');
    while ((file << block).flush()) {}
}

/// Health probes, and the other calls that are neither requests nor maintenance.
double probes_sent(const Engine& engine) {
    double sum = 0;
    std::istringstream page(engine.metrics());
    for (std::string line; std::getline(page, line);)
        if (line.starts_with("nebis_store_op_duration_seconds_count") && line.contains(R"(op="other")"))
            sum += std::stod(line.substr(line.rfind(' ')));
    return sum;
}

void expect_replays_without_writes(std::shared_ptr<Store> store, const std::function<void()>& refuse_writes) {
    Engine::Parts parts;
    parts.store = std::move(store);
    parts.options.use_environment = false;
    // A breaker that opened would stay open.
    parts.configuration =
        "nebis: {idempotent: {local-cache-millis: 0, store-request: true, breaker: {open-millis: 60s},"
        " limits: {drain-timeout-millis: 1}}}";
    const Engine engine = Engine::make(std::move(parts)).value();
    // With `allow`, a retry that the store refuses would run again.
    const Operation order =
        engine
            .operation(
                {.operation = "order", .key = header("Idempotency-Key"), .on_store_failure = OnStoreFailure::allow})
            .value();
    const auto run = [&](const std::vector<BatchItem>& items) {
        return engine.run_batch(order, items, [](std::size_t, const Request&, Execution&) {
            return Response{201, {}, "made"};
        });
    };
    constexpr int known = 8;
    for (int number = 0; number < known; ++number) ASSERT_TRUE(run({large_order(number)}).at(0).recorded);
    refuse_writes();

    int next = known;
    for (int refused_rounds = 0; refused_rounds < 10;) {
        ASSERT_LT(next, 5'000) << "the store still accepts new keys";
        std::vector<BatchItem> items;
        for (int number = 0; number < known; ++number) {
            items.push_back(large_order(number));
            items.push_back(large_order(next++));
        }
        const std::vector<Answer> answers = run(items);
        for (std::size_t i = 0; i < answers.size(); i += 2) ASSERT_EQ(answers[i].outcome, Outcome::replayed) << next;
        refused_rounds = answers.back().unprotected ? refused_rounds + 1 : 0;
    }
    const double before = probes_sent(engine);
    // A probe's small record may still fit, and then the store is healthy.
    ASSERT_TRUE(test::eventually([&] { return health_of(engine).away.empty() || probes_sent(engine) >= before + 10; }));
    EXPECT_EQ(run({large_order(0)}).at(0).outcome, Outcome::replayed);
}

TEST(UnwritableStore, SqliteOnAFullDiskReplays) {
    const test::SmallDisk disk("2m");
    ASSERT_TRUE(disk.mounted()) << "this test needs the right to mount: run it as root";
    sqlite::Options options;
    options.path = disk.folder() + "/records.db";
    options.create_schema = true;
    expect_replays_without_writes(sqlite::store(options), [&] { fill_disk(disk); });
}

TEST(UnwritableStore, RedisWithoutItsReplicasReplays) {
    test::RedisServer server;
    redis::StoreOptions options;
    options.servers.addresses = {server.address()};
    options.servers.credentials = test::redis_store_user();
    options.require_durable_commits = false;
    expect_replays_without_writes(redis::store(options).value(), [&] {
        server.ask({"CONFIG", "SET", "min-replicas-to-write", "1"});
    });
}

class UnwritableServer : public testing::TestWithParam<const char*> {};

TEST_P(UnwritableServer, OnAFullDiskReplays) {
    const test::SmallDisk disk("12m");  // first, so that the server sees it
    ASSERT_TRUE(disk.mounted()) << "this test needs the right to mount: run it as root";
    const auto database = test::SqlServer::start(GetParam());
    const auto store = database->store(database->server().address(), "idempotent_record");
    database->move_table("idempotent_record", disk.folder());
    expect_replays_without_writes(store, [&] { fill_disk(disk); });
}

INSTANTIATE_TEST_SUITE_P(On, UnwritableServer, testing::Values("postgres", "mariadb"),
                         [](const auto& about) { return std::string(about.param); });

}  // namespace
