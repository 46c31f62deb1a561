// SPDX-License-Identifier: Apache-2.0
#include "nebis/conformance.hpp"
#include "nebis/redis.hpp"
#include "support/redis_cluster.hpp"
#include "support/redis_sentinels.hpp"

#include <atomic>
#include <functional>
#include <utility>

// The gate's contract, on real servers: one alone, behind Sentinels, a Cluster. A prefix for each case makes it a new,
// empty gate. Servers start when the first case needs them, not when cases are listed.
namespace {

using nebis::conformance::GateFixture;
using nebis::conformance::register_gate;
using nebis::redis::Options;
using nebis::test::Cluster;
using nebis::test::RedisServer;
using nebis::test::Sentinels;

Options alone() {
    static RedisServer one;
    return {.addresses = {one.address()},
            .credentials = nebis::test::redis_lock_user(),
            .connect_timeout = std::chrono::seconds(5)};
}
Options behind_sentinels() {
    static Sentinels all;
    return all.options();
}
Options cluster() {
    static Cluster all;
    return all.options();
}

Options of_one_case(Options options) {
    static std::atomic<int> number{0};
    options.key_prefix = "case" + std::to_string(++number) + ":";
    return options;
}

GateFixture gate_on(std::function<Options()> servers) {
    GateFixture fixture;
    fixture.make = [servers = std::move(servers)] { return nebis::redis::gate(of_one_case(servers())).value(); };
    return fixture;
}

bool register_all() {
    register_gate("redis", gate_on(alone));
    register_gate("redis_sentinel", gate_on(behind_sentinels));
    register_gate("redis_cluster", gate_on(cluster));

    GateFixture locks_only;
    locks_only.make = [] {
        auto with = of_one_case(alone());
        with.results = false;
        return nebis::redis::gate(with).value();
    };
    locks_only.keeps_results = false;
    register_gate("redis_without_results", locks_only);

    GateFixture composed;
    composed.make = [] {
        const auto with = of_one_case(alone());
        return nebis::compose(nebis::redis::lock(with).value(), nebis::redis::result_cache(with).value());
    };
    composed.takes_from_holder = false;
    return register_gate("redis_composed", composed);
}

const bool registered = register_all();

}  // namespace
