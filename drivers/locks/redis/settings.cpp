// SPDX-License-Identifier: Apache-2.0
#include "redis_client/settings.hpp"

#include "nebis/redis.hpp"

#include <utility>

/// The driver's keys in the configuration, `lock.*`.
namespace nebis::redis {

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "redis-setting", "lock.");
    read_servers(read, options);
    read.flag("results", options.results);
    read.flag("cache-only", options.cache_only);
    read.flag("skip-atomic", options.skip_atomic);
    read.flag("wake", options.wake);
    read.flag("v1-compat", options.v1_compat);
    if (read.fault()) return *read.fault();
    return options;
}

namespace {

std::vector<DriverKey> keys() {
    auto all = server_keys();
    all.push_back(driver::driver_key(
        "results", DriverKey::Kind::flag, "true",
        "Cache finished results for a few minutes, so that most duplicates do not reach the store. `false` uses Redis "
        "for locks only, which saves memory but costs a read from the store for each duplicate."));
    all.push_back(
        driver::driver_key("cache-only", DriverKey::Kind::flag, "false",
                           "`atomic` operations use only the result cache and take no lock. docs/stores.md has "
                           "the exceptions. The Spring starter turns it on if it finds Redis by itself."));
    all.push_back(
        driver::driver_key("skip-atomic", DriverKey::Kind::flag, "false",
                           "The requests that `cache-only` describes do not use Redis at all. Nor does a Spring method "
                           "above a transactional service. The Spring starter turns it on if it finds Redis by itself "
                           "and `cache-only` is not set."));
    all.push_back(driver::driver_key(
        "wake", DriverKey::Kind::flag, "true",
        "Notify waiting duplicates in other processes when an attempt ends. With `false` they poll the store."));
    all.push_back(
        driver::driver_key("v1-compat", DriverKey::Kind::flag, "false",
                           "Also take the version 1 lock, `idempotent:<key>` without a prefix, so that instances of "
                           "both versions exclude each other during a rolling upgrade. Requires `fail-open: false`. It "
                           "exposes the keys to anyone who can read Redis and costs two more round trips per request, "
                           "so turn it off when the last version 1 instance has stopped."));
    return all;
}

}  // namespace

void add_to(Drivers& drivers) {
    drivers.gates["redis"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Gate>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        return gate(std::move(*options));
    };
    drivers.gate_keys["redis"] = keys();
}

}  // namespace nebis::redis
