// SPDX-License-Identifier: Apache-2.0
#include "nebis/nebis.hpp"
#include "support/order_request.hpp"
#include "support/postgres_server.hpp"
#include "support/record_table.hpp"

#include <gtest/gtest.h>

#include <atomic>

// An address that names the replica alone, as a mistake or a stale DNS entry does.
namespace {

using namespace nebis;
using nebis::test::ForeignSession;
using nebis::test::soon;

TEST(PostgresFailover, fault_30_a_standby_and_a_server_that_recovers_say_no_and_never_that_a_key_is_known) {
    const std::string primary = "postgres-replicated-primary", replica = "postgres-replicated-replica";
    nebis::test::Server servers("postgres-replicated", true);
    postgres::Options options;
    options.addresses = {servers.address(primary), servers.address(replica)};
    nebis::test::log_in_as(options, "app");
    options.create_schema = true;
    options.connect_timeout = std::chrono::seconds(10);
    Engine::Parts parts;
    parts.store = postgres::store(options);
    parts.configuration = "nebis: { idempotent: { local-cache-millis: 0 } }";
    parts.options.use_environment = false;
    parts.log = nebis::test::quiet_log;
    const Engine knows_both = Engine::make(std::move(parts)).value();
    const Operation order = knows_both.operation({.operation = "order", .key = header("Idempotency-Key")}).value();
    std::atomic<int> runs{0};
    const auto run = [&] {
        const Handler counting([&](const Request&, Execution&) { return ++runs, Response{201, {}, "made", false}; });
        return knows_both.run(order, nebis::test::order_request("known"), counting).outcome;
    };
    ASSERT_EQ(run(), Outcome::fresh);

    options.addresses = {servers.address(replica)};
    options.create_schema = false;
    const auto store = postgres::store(options);
    const auto refusal = [&]() -> std::string {
        const auto opened = store->open(soon());
        if (!opened) return opened.error().code();
        const BeginRequest request = nebis::test::begin_of("known");
        Result<BeginOutcome> out(BeginOutcome{});
        (*opened)->begin({&request, 1}, {&out, 1}, soon());
        return out ? "served" : out.error().code();
    };
    EXPECT_EQ(refusal(), "postgres-readonly") << "a standby";
    ForeignSession(servers.address(replica)).run("ALTER SYSTEM SET hot_standby = off");
    servers.stop(replica);
    servers.start(replica);
    EXPECT_EQ(refusal(), "postgres-connection") << "one that recovers, and answers nobody yet";
    EXPECT_EQ(store->verify(soon()).error().kind(), ErrorKind::unavailable);
    EXPECT_EQ(run(), Outcome::replayed) << "instances that know both find the primary";
    EXPECT_EQ(runs, 1);
}

}  // namespace
