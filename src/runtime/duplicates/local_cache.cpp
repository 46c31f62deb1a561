// SPDX-License-Identifier: Apache-2.0
#include "runtime/duplicates/local_cache.hpp"

#include "base/platform/memory.hpp"
#include "base/spin_lock.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {

std::size_t LocalCache::bytes_of(const CachedResult& result) noexcept {
    constexpr std::size_t tables = sizeof(Slot) + sizeof(base::HashedKey) + sizeof(QueueItem) + 32;
    std::size_t bytes = sizeof(CachedResult) + tables + result.trace_id.size() + result.response.body.size();
    for (const Header& header : result.response.headers)
        bytes += sizeof(Header) + header.name.size() + header.value.size();
    return bytes;
}

void LocalCache::Shard::erase(Table::iterator at) {
    const Entry key_owner = std::move(at->second.result);
    table.erase(at);
}

void LocalCache::Shard::evict_oldest() {
    const QueueItem oldest = std::move(oldest_first.front());
    oldest_first.pop_front();
    bytes -= oldest.bytes;
    const auto at = table.find(base::HashedKey(oldest.result->trace_id, oldest.hash));
    if (at != table.end() && at->second.number == oldest.number) erase(at);
}

LocalCache::Found LocalCache::find(const base::HashedKey& key, Clock::time_point now) {
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    const auto at = shard.table.find(key);
    if (at == shard.table.end()) return {};
    if (at->second.expires > now) return {at->second.result, at->second.verbatim};
    shard.erase(at);
    return {};
}

void LocalCache::set_verbatim(const base::HashedKey& key, const Entry& result, const base::Digest& verbatim) {
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    const auto at = shard.table.find(key);
    if (at != shard.table.end() && at->second.result == result) at->second.verbatim = verbatim;
}

void LocalCache::put(Entry result, std::size_t hash, Clock::time_point now, Clock::duration ttl) {
    const std::size_t bytes = bytes_of(*result);
    // The default size alone would fill a small container.
    static const std::size_t affordable = platform::spare_memory() / 16 / shard_count;
    const std::size_t max_bytes = std::min(max_bytes_per_shard_, affordable);
    if (bytes > max_bytes) return;
    const base::HashedKey key(result->trace_id, hash);
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    if (const auto at = shard.table.find(key); at != shard.table.end()) {
        if (at->second.result->version > result->version) return;
        shard.erase(at);
    }
    while (!shard.oldest_first.empty() &&
           (shard.bytes + bytes > max_bytes || shard.oldest_first.front().expires <= now))
        shard.evict_oldest();
    const std::uint64_t number = ++shard.number;
    shard.oldest_first.push_back({result, hash, number, now + ttl, bytes});
    shard.table.emplace(key, Slot{std::move(result), now + ttl, number});
    shard.bytes += bytes;
}

void LocalCache::drop(const base::HashedKey& key) {
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    if (const auto at = shard.table.find(key); at != shard.table.end()) shard.erase(at);
}

}  // namespace nebis::runtime
