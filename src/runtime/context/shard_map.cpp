// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/shard_map.hpp"

#include "base/digest.hpp"
#include "nebis/split.hpp"

#include <utility>

namespace nebis {

std::string to_string(const Share& share) { return std::to_string(share.number) + " of " + std::to_string(share.of); }

std::uint32_t shard_hash(std::string_view trace_id) {
    const base::Digest digest = base::sha256(trace_id);
    return std::uint32_t{digest[0]} << 24 | std::uint32_t{digest[1]} << 16 | std::uint32_t{digest[2]} << 8 | digest[3];
}

namespace runtime {

std::string shard_note(const std::vector<config::TableName>& tables, std::size_t number, std::size_t of) {
    std::string note = to_string(Share{static_cast<std::uint32_t>(number), static_cast<std::uint32_t>(of)});
    if (of == 1) return note;  // a single table may be renamed
    constexpr std::size_t digest_length = 8;
    std::string list;
    for (std::size_t i = 0; i < of; ++i) {
        base::append_framed(list, tables[i].data_source);
        base::append_framed(list, tables[i].table);
    }
    return note + " in " + base::to_hex(base::sha256(list)).substr(0, digest_length);
}

ShardMap::ShardMap(std::vector<Shard> shards, const std::vector<bool>& split) : shards_(std::move(shards)) {
    if (split.empty()) return;
    split_ = std::make_unique<std::atomic<bool>[]>(split.size());
    for (std::size_t i = 0; i < split.size(); ++i) split_[i] = split[i];
}

const Shard& ShardMap::of(std::string_view trace_id) const {
    if (shards_.size() == 1) return shards_.front();
    const std::size_t number = shard_hash(trace_id) % shards_.size();
    const std::size_t half = shards_.size() / 2;
    if (!split_ || number < half || split_[number - half].load(std::memory_order_acquire)) return shards_[number];
    return shards_[number - half];
}

const Shard* ShardMap::moved(std::string_view trace_id, const Shard& from) {
    if (!split_) return nullptr;
    const std::size_t number = shard_hash(trace_id) % shards_.size();
    const std::size_t half = shards_.size() / 2;
    if (number < half || &from != &shards_[number - half]) return nullptr;
    split_[number - half].store(true, std::memory_order_release);
    return &shards_[number];
}

}  // namespace runtime
}  // namespace nebis
