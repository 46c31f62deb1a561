// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"
#include "base/hashed_key.hpp"
#include "nebis/gate.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>

namespace nebis::runtime {

/// Caches finished results for `local-cache-millis`, so that a duplicate is answered without I/O. The size is bounded
/// in bytes. Each insert evicts from the oldest end: expired results, and more if space is needed. A purge in another
/// process takes effect here when the result expires. **Threads**: safe.
class LocalCache {
public:
    using Clock = std::chrono::steady_clock;
    using Entry = std::shared_ptr<const CachedResult>;

    explicit LocalCache(std::size_t max_bytes) : max_bytes_per_shard_(max_bytes / shard_count) {}

    struct Found {
        Entry result;                          ///< null on a miss
        std::optional<base::Digest> verbatim;  ///< see `set_verbatim`
    };
    /// The caller must compare the request hash.
    Found find(const base::HashedKey& key, Clock::time_point now);
    /// Notes that a request with this verbatim digest has the hash of `result`, so that its repeats need no hashing.
    void set_verbatim(const base::HashedKey& key, const Entry& result, const base::Digest& verbatim);
    /// An older version never replaces a newer one.
    void put(Entry result, std::size_t hash, Clock::time_point now, Clock::duration ttl);
    void drop(const base::HashedKey& key);

    static std::size_t bytes_of(const CachedResult& result) noexcept;

private:
    static constexpr std::size_t shard_count = 16;
    struct Slot {
        Entry result;
        Clock::time_point expires;
        std::uint64_t number = 0;
        std::optional<base::Digest> verbatim = {};
    };
    struct QueueItem {
        Entry result;  ///< owns the key; an erased result counts towards `bytes` until it is evicted
        std::size_t hash;
        std::uint64_t number;
        Clock::time_point expires;
        std::size_t bytes;
    };
    using Table = boost::unordered_flat_map<base::HashedKey, Slot, base::HashedKeyHash>;
    struct alignas(64) Shard {
        std::mutex mutex;
        Table table;  ///< the results own the keys
        std::deque<QueueItem> oldest_first;
        std::uint64_t number = 0;
        std::size_t bytes = 0;

        void erase(Table::iterator at);
        void evict_oldest();
    };
    Shard& shard_of(const base::HashedKey& key) noexcept { return shards_[key.shard(shard_count)]; }

    const std::size_t max_bytes_per_shard_;
    std::array<Shard, shard_count> shards_;
};

}  // namespace nebis::runtime
