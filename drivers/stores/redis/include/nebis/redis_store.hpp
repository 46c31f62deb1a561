// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/redis_options.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

/// A store in Redis, for teams without an SQL database. Its guarantee is weaker: if Redis loses a record, its request
/// can run again. That can follow a failover to a lagging replica, a crash between two fsyncs, FLUSHALL or an eviction.
namespace nebis::redis {

struct StoreOptions {
    Options servers = {};                     ///< `results` and `wake` apply only to the gate
    std::string table = "idempotent_record";  ///< [a-z0-9_]{1,55}; stores with different names share nothing
    /// The number of replicas that must confirm a record (WAIT) before it is reported as written or found. With 0, a
    /// failover may lose the latest writes. If too few confirm within `wait_timeout`, a write returns `maybe_applied`
    /// and a read returns `unavailable`.
    int wait_replicas = 0;
    std::chrono::milliseconds wait_timeout{200};
    /// The number of Cluster slots that hold the records, up to 256. A batch runs one script for each slot, so 1 is
    /// fastest. 0 means 256 in a Cluster and 1 otherwise. It cannot be changed for an existing table: `verify` refuses.
    std::size_t buckets = 0;
    /// Refuse a server without an append-only file. If false, a crash loses records, and their requests can run twice.
    bool require_durable_commits = true;
};

/// Returns the store, which connects on first use. In a Cluster each record follows its node's clock, so keep the
/// clocks synchronised.
///
/// **Errors**: `misconfigured` for invalid options, and from `verify` if Redis may evict keys (maxmemory with a policy
/// other than noeviction) or has no append-only file. Claims fail likewise if recovery finds that later. Sessions
/// return `unavailable` or `overloaded` if nothing was applied, `maybe_applied` for a lost reply, and `corrupt` for a
/// damaged record. When memory is full, new attempts are refused and running ones can finish.
/// **Time**: every call returns by its deadline. **Threads**: safe.
Result<std::shared_ptr<Store>> store(StoreOptions options = {});

/// Converts the settings of a data source. **Errors**: `misconfigured` with the code "redis-setting".
Result<StoreOptions> store_options_of(const DriverSettings& settings);

/// Registers the store driver "redis" and its settings.
void add_store_to(Drivers& drivers);

}  // namespace nebis::redis
