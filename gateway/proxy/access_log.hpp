// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "net/socket.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

namespace nebis::gateway {

/// One request. It has no query, header or key, because these may be secret.
struct AccessEntry {
    std::string_view peer, method, path, route, outcome, request_id, traceparent, client, upstream, reason;
    int status = 0;
    Clock::duration duration{};
    std::uint64_t sent_bytes = 0;
    std::string_view would = {};  ///< in observe mode
};

/// Writes JSON lines on its own thread. Lines are dropped and counted if the receiver is too slow. **Threads**: safe.
class AccessLog {
public:
    AccessLog();
    /// Waits up to a second for queued lines.
    ~AccessLog();

    /// Opens "stdout", "none" or a file, for `use`. **Errors**: `misconfigured`.
    static Result<Descriptor> open(const std::string& target);
    void use(Descriptor target);

    bool enabled() const noexcept { return enabled_.load(std::memory_order_relaxed); }
    void write(const AccessEntry& entry);
    std::uint64_t dropped() const noexcept;

private:
    struct Queue;
    std::shared_ptr<Queue> queue_;  ///< shared with the thread, which may be stuck in a write at exit
    std::atomic<bool> enabled_{false};
};

}  // namespace nebis::gateway
