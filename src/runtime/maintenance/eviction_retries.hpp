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

/// Keys of purged records whose lock and cached result could not yet be removed from the lock service. **Threads**:
/// safe.
class EvictionRetries {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::size_t most = 1'000;

    /// Returns false if the list is full.
    bool add(std::shared_ptr<GateClient> gate, std::string trace_id, std::string lock_name);
    /// Retries the due keys until the first failure, so an unavailable lock service costs one time-out and not one for
    /// each key.
    void repeat(EngineContext& context);
    /// When `repeat` should be called next.
    Clock::time_point next() const;

private:
    struct Key {
        std::shared_ptr<GateClient> gate;
        std::string trace_id;
        std::string lock_name;
    };

    mutable std::mutex mutex_;
    std::deque<Key> keys_;
    Clock::time_point next_{};
};

}  // namespace nebis::runtime
