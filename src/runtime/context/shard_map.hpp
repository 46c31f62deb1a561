// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "runtime/backend/admin_client.hpp"
#include "runtime/backend/store_client.hpp"
#include "runtime/duplicates/remote_waiters.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::runtime {

/// The name under which a store records a table's share of the keys. It is not a valid operation name.
inline std::string shard_name(const std::string& table) { return "#shard " + table; }

/// The recorded value: "1 of 4" and a digest of the first `of` entries of `tables`.
std::string shard_note(const std::vector<config::TableName>& tables, std::size_t number, std::size_t of);

/// A record table in use.
struct Shard {
    std::shared_ptr<StoreClient> store;
    std::shared_ptr<RemoteWaiters> changes;
    std::vector<std::string> cautions{};
    std::shared_ptr<AdminClient> admin{};
    /// Takes the place of `admin` in `Admin`, so that a slow list cannot delay the notes that requests write.
    std::shared_ptr<AdminClient> admin_for_operators{};
};

/// Maps a key to its record table by hash. During a split, a key of the second half of the tables is looked up in the
/// first half until the store reports that it has moved. **Threads**: safe.
class ShardMap {
public:
    /// `split[i]` is true if table i of the first half has already moved keys to its partner in the second half.
    ShardMap(std::vector<Shard> shards, const std::vector<bool>& split);

    const Shard& of(std::string_view trace_id) const;
    /// Records that the key has moved out of `from`. Returns its new table, or null if this instance knows of none.
    const Shard* moved(std::string_view trace_id, const Shard& from);

    const Shard& first() const noexcept { return shards_.front(); }
    const std::vector<Shard>& all() const noexcept { return shards_; }

private:
    const std::vector<Shard> shards_;
    std::unique_ptr<std::atomic<bool>[]> split_;  ///< one for each pair; null if the number of tables is odd
};

}  // namespace nebis::runtime
