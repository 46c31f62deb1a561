// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/gate_client.hpp"
#include "runtime/context/engine_context.hpp"

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <string>

namespace nebis::runtime {

/// Keys of purged records whose lock and cached answer the lock service hasn't dropped yet (the operator's step C).
/// **Threads**: safe.
class EvictionRetries {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::size_t most = 1'000;

    /// False: the list is full.
    bool add(std::shared_ptr<GateClient> gate, std::string trace_id);
    /// Tries again what is due, up to the first failure: a lock service that is away costs one try, not one for each
    /// key.
    void repeat(EngineContext& services);
    /// When it wants to be called again.
    Clock::time_point next() const;

private:
    struct Key {
        std::shared_ptr<GateClient> gate;
        std::string trace_id;
    };

    mutable std::mutex mutex_;
    std::deque<Key> keys_;
    Clock::time_point next_{};
};

}  // namespace nebis::runtime
