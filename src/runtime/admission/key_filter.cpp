// SPDX-License-Identifier: Apache-2.0
#include "runtime/admission/key_filter.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <new>
#include <vector>

namespace nebis::runtime {
namespace {

// These give a full filter just under 1 % false positives.
constexpr std::size_t filter_bits_per_key = 10;
constexpr int filter_probes = 7;
constexpr std::size_t min_filter_keys = 1'000;

/// One Bloom filter. A key's bits are derived from its one hash by double hashing.
class Filter {
public:
    void reserve(std::size_t keys) { bits_.resize(keys * filter_bits_per_key); }
    void clear() noexcept { std::fill(bits_.begin(), bits_.end(), false); }
    std::size_t capacity() const noexcept { return bits_.size() / filter_bits_per_key; }
    std::size_t bytes() const noexcept { return bits_.size() / 8; }

    bool holds(std::uint64_t hash) const noexcept {
        for (int probe = 0; probe < filter_probes; ++probe)
            if (!bits_[position(hash, probe)]) return false;
        return true;
    }
    /// Returns true if the key was new.
    bool add(std::uint64_t hash) noexcept {
        if (holds(hash)) return false;
        for (int probe = 0; probe < filter_probes; ++probe) bits_[position(hash, probe)] = true;
        return true;
    }

private:
    std::size_t position(std::uint64_t hash, int probe) const noexcept {
        return (hash + probe * std::rotl(hash, 32)) % bits_.size();
    }

    std::vector<bool> bits_;
};

}  // namespace

/// A Bloom filter cannot remove keys, so there are two generations. When the younger is full, the older is cleared and
/// they swap roles. This bounds both the memory and the false positive rate.
struct alignas(64) KeyFilter::Shard {
    std::mutex mutex;
    std::array<Filter, 2> generations;
    std::size_t young = 0;
    std::size_t added = 0;
};

KeyFilter::KeyFilter(std::size_t keys) {
    if (keys == 0) return;
    const std::size_t each = std::max(min_filter_keys, (keys + shard_count - 1) / shard_count);
    shards_ = std::make_unique<Shard[]>(shard_count);
    try {
        for (std::size_t i = 0; i < shard_count; ++i)
            for (auto& generation : shards_[i].generations) generation.reserve(each);
    } catch (const std::bad_alloc&) {
        ready_ = false;
    }
}

KeyFilter::~KeyFilter() = default;

bool KeyFilter::test_and_add(const base::HashedKey& key) {
    Shard& shard = shards_[key.shard(shard_count)];
    const std::lock_guard lock(shard.mutex);
    const bool older = shard.generations[1 - shard.young].holds(key.hash);
    if (!shard.generations[shard.young].add(key.hash)) return true;
    if (++shard.added >= shard.generations[shard.young].capacity()) {
        shard.young = 1 - shard.young;
        shard.added = 0;
        shard.generations[shard.young].clear();
    }
    return older;
}

std::size_t KeyFilter::bytes() const noexcept {
    std::size_t sum = 0;
    for (std::size_t i = 0; on() && i < shard_count; ++i)
        for (const auto& generation : shards_[i].generations) sum += generation.bytes();
    return sum;
}

}  // namespace nebis::runtime
