// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "telemetry/log_limit.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

namespace nebis::gateway {

/// What the gateway can run out of.
enum class Limit : std::uint8_t { connections, open_files, memory, upstream_requests, blocking_calls };
inline constexpr auto limit_words = std::to_array<std::string_view>(
    {"max-connections", "open-files", "max-buffered-bytes", "max-requests", "blocking-calls"});

/// Counts and logs what the gateway refuses or drops for lack of capacity. **Threads**: safe.
class Refusals {
public:
    explicit Refusals(const Engine& engine) : engine_(engine) {}

    /// `route` may be empty. `detail` replaces the usual description of the limit.
    void add(Limit limit, std::string_view route = {}, std::string_view detail = {}) noexcept;
    void add_dropped_client(std::string_view route, std::string_view detail) noexcept;

    std::uint64_t count(Limit limit) const noexcept { return counts_[std::to_underlying(limit)]; }
    std::uint64_t dropped_clients() const noexcept { return dropped_clients_; }

private:
    Engine engine_;
    std::array<std::atomic<std::uint64_t>, limit_words.size()> counts_{};
    std::array<telemetry::LogLimit, limit_words.size()> lines_;
    std::atomic<std::uint64_t> dropped_clients_{0};
    telemetry::LogLimit dropped_lines_;
};

}  // namespace nebis::gateway
