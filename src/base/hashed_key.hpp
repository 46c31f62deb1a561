// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

namespace nebis::base {

/// A view of a trace id with its hash, computed once for several look-ups. The hash is valid only in this process.
struct HashedKey {
    HashedKey(std::string_view trace_id) noexcept
        : text(trace_id), hash(std::hash<std::string_view>{}(trace_id)) {}  // NOLINT: implicit
    HashedKey(std::string_view trace_id, std::size_t known) noexcept : text(trace_id), hash(known) {}

    std::string_view text;
    std::size_t hash;

    friend bool operator==(const HashedKey& a, const HashedKey& b) noexcept {
        return a.hash == b.hash && a.text == b.text;
    }

    /// Uses the high bits, so that the low bits stay evenly distributed within a shard.
    std::size_t shard(std::size_t count) const noexcept { return (hash >> 48) % count; }
};

struct HashedKeyHash {
    using is_avalanching = void;
    std::size_t operator()(const HashedKey& key) const noexcept { return key.hash; }
};

}  // namespace nebis::base
