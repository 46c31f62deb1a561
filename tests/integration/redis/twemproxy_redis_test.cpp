// SPDX-License-Identifier: Apache-2.0
#include "nebis/conformance.hpp"
#include "nebis/redis.hpp"
#include "support/servers.hpp"

#include <gtest/gtest.h>

#include <string>

// The lock behind twemproxy, which closes the connection on every command that it does not know and has no users.
namespace {

std::shared_ptr<nebis::Gate> gate_behind_proxy() {
    static int number = 0;
    nebis::redis::Options options;
    options.addresses = {nebis::test::Server::shared("twemproxy").address("twemproxy-proxy")};
    options.credentials.password = "admin-secret";
    options.key_prefix = "case" + std::to_string(++number) + ":";
    options.connect_timeout = std::chrono::seconds(10);
    return nebis::redis::gate(options).value();
}

TEST(RedisTwemproxy, the_lock_has_no_watch_so_waiting_duplicates_poll) {
    const auto gate = gate_behind_proxy();
    const auto watch = gate->watch(std::chrono::steady_clock::now() + std::chrono::seconds(20));
    ASSERT_TRUE(watch) << watch.error().text();
    EXPECT_EQ(*watch, nullptr);
}

const bool registered = [] {
    nebis::conformance::GateFixture fixture;
    fixture.make = gate_behind_proxy;
    return nebis::conformance::register_gate("redis_twemproxy", fixture);
}();

}  // namespace
