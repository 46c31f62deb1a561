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

/// Finished results of this process, for `local-cache-millis`: a duplicate is answered without any I/O. Bounded by
/// bytes; the oldest go first, which with one lifetime for all is the order of expiry too, and with each that comes
/// those go whose time is over. A purge in another process takes effect when they expire.
/// **Threads**: safe.
class LocalCache {
public:
    using Clock = std::chrono::steady_clock;
    using Entry = std::shared_ptr<const CachedResult>;

    explicit LocalCache(std::size_t max_bytes) : max_bytes_per_shard_(max_bytes / shard_count) {}

    struct Found {
        Entry result;                          ///< null: not there
        std::optional<base::Digest> verbatim;  ///< of a request whose hash is the result's, once one was learnt
    };
    /// Whether the hash fits is the caller's to look at.
    Found find(const base::HashedKey& key, Clock::time_point now);
    /// A request with this verbatim digest has the hash of `result`: its next repeat need not be hashed again.
    void learn(const base::HashedKey& key, const Entry& result, const base::Digest& verbatim);
    /// An older version never replaces a newer one.
    void put(Entry result, std::size_t hash, Clock::time_point now, Clock::duration life);
    void drop(const base::HashedKey& key);

    static std::size_t bytes_of(const CachedResult& result) noexcept;

private:
    static constexpr std::size_t shard_count = 16;
    struct Kept {
        Entry result;
        Clock::time_point expires;
        std::uint64_t number = 0;
        std::optional<base::Digest> verbatim = {};
    };
    struct Age {
        Entry result;  ///< keeps the key's text alive, and so its memory: what was erased counts until its turn comes
        std::size_t hash;
        std::uint64_t number;
        Clock::time_point expires;
        std::size_t bytes;
    };
    using Table = boost::unordered_flat_map<base::HashedKey, Kept, base::HashedKeyHash>;
    struct alignas(64) Shard {
        std::mutex mutex;
        Table table;  ///< keys live in the results
        std::deque<Age> oldest_first;
        std::uint64_t number = 0;
        std::size_t bytes = 0;

        void erase(Table::iterator at);
        void forget_oldest();
    };
    Shard& shard_of(const base::HashedKey& key) noexcept { return shards_[key.shard(shard_count)]; }

    const std::size_t max_bytes_per_shard_;
    std::array<Shard, shard_count> shards_;
};

}  // namespace nebis::runtime
