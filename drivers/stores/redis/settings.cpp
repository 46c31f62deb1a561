// SPDX-License-Identifier: Apache-2.0
#include "redis_client/settings.hpp"

#include "names.hpp"
#include "nebis/redis_store.hpp"

#include <utility>

/// The driver's keys in the configuration, `datasources.NAME.*`.
namespace nebis::redis {
namespace {

constexpr std::size_t most_replicas = 100;
constexpr std::int64_t longest_wait = 60'000;

}  // namespace

Result<StoreOptions> store_options_of(const DriverSettings& settings) {
    StoreOptions options;
    driver::SettingsReader read(settings, "redis-setting");
    read_servers(read, options.servers);
    std::size_t replicas = 0;
    read.number("wait-replicas", replicas, 0, most_replicas);
    options.wait_replicas = static_cast<int>(replicas);
    read.millis("wait-timeout-millis", options.wait_timeout, longest_wait);
    read.number("buckets", options.buckets, 0, records::most_buckets);
    read.flag("require-durable-commits", options.require_durable_commits);
    if (read.fault()) return *read.fault();
    options.table = settings.table;
    return options;
}

void add_store_to(Drivers& drivers) {
    drivers.stores["redis"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Store>> {
        auto options = store_options_of(settings);
        if (!options) return std::move(options).error();
        return store(*std::move(options));
    };
    auto keys = server_keys();
    keys.push_back(driver::driver_key("key-prefix", DriverKey::Kind::text, "",
                                      "A prefix for every Redis key, to separate environments in one Redis: up to 64 "
                                      "letters, digits, `.`, `_`, `:`, `-` and `/`."));
    keys.push_back(driver::driver_number(
        "wait-replicas", "0", 0, most_replicas,
        "The number of replicas that must confirm a write (WAIT). With 0, a failover may lose the latest records, and "
        "their requests can run again. With more than the number of replicas, no request runs."));
    keys.push_back(driver::driver_number("wait-timeout-millis", "200", 1, longest_wait,
                                         "How long to wait for the replicas. Too short: a busy replica makes requests "
                                         "fail. Too long: an unavailable replica delays every request by this time."));
    keys.push_back(
        driver::driver_number("buckets", "0", 0, records::most_buckets,
                              "The number of Cluster slots that the records are spread over. 0 means 256 in a Cluster "
                              "and 1 otherwise. It cannot be changed for an existing table. Too few: some nodes stay "
                              "idle. Too many: a batch needs one script call per bucket."));
    keys.push_back(driver::driver_key("require-durable-commits", DriverKey::Kind::flag, "true",
                                      "Refuse a server without `appendonly yes`. If false, a server crash can lose "
                                      "records, and their requests can run twice."));
    drivers.store_keys["redis"] = std::move(keys);
}

}  // namespace nebis::redis
