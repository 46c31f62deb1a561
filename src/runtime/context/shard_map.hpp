// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "runtime/backend/store_client.hpp"
#include "runtime/duplicates/remote_waiters.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::runtime {

/// Under which name a store remembers which share of the keys a table holds. No operation can be called so.
inline std::string shard_name(const std::string& table) { return "#shard " + table; }

/// What it remembers: "1 of 4", and a digest of the tables that hold the shares. `of`: how many of the list count.
std::string shard_note(const std::vector<config::TableName>& tables, std::size_t number, std::size_t of);

/// A record table in use.
struct Shard {
    std::shared_ptr<StoreClient> store;
    std::shared_ptr<RemoteWaiters> changes;
    std::vector<std::string> cautions{};
};

/// Where the records of an operation live: one table, or several by a hash of the key (S42). While a split goes on, the
/// second half of the tables is only about to be used: a key is looked for in the first half until the store says that
/// it has moved. **Threads**: safe.
class ShardMap {
public:
    /// `split[i]`: table i of the first half has already given its keys to its twin in the second.
    ShardMap(std::vector<Shard> places, const std::vector<bool>& split);

    const Shard& of(std::string_view trace_id) const;
    /// The store says that a key has left `from`. Where it is now; null: nowhere that this instance knows of.
    const Shard* moved(std::string_view trace_id, const Shard& from);

    const Shard& first() const noexcept { return places_.front(); }
    const std::vector<Shard>& all() const noexcept { return places_; }

private:
    const std::vector<Shard> places_;
    std::unique_ptr<std::atomic<bool>[]> split_;  ///< of each pair; empty when there is one place, or an odd number
};

}  // namespace nebis::runtime
