// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/hashed_key.hpp"

#include <cstddef>
#include <memory>
#include <mutex>

namespace nebis::runtime {

/// A Bloom filter of the keys that this process has seen. It can be wrong either way: a new key may look known (1 %
/// when full), and a known key may have aged out, predate a restart, or have gone to another instance. Use it only to
/// skip a query, never to decide an answer. **Threads**: safe.
class KeyFilter {
public:
    /// Holds about the last `keys` keys, and at most twice as many. 0 disables the filter.
    explicit KeyFilter(std::size_t keys);
    ~KeyFilter();
    KeyFilter(const KeyFilter&) = delete;
    KeyFilter& operator=(const KeyFilter&) = delete;

    bool on() const noexcept { return shards_ != nullptr; }
    bool ready() const noexcept { return ready_; }  ///< false if allocation failed
    /// Adds the key. Returns true if it may have been added before.
    bool test_and_add(const base::HashedKey& key);
    /// The memory in use, which is constant.
    std::size_t bytes() const noexcept;

private:
    struct Shard;
    static constexpr std::size_t shard_count = 8;
    std::unique_ptr<Shard[]> shards_;  ///< `shard_count` of them
    bool ready_ = true;
};

}  // namespace nebis::runtime
