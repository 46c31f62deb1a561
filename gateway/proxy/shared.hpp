// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/handler_pool.hpp"
#include "capacity/memory.hpp"
#include "capacity/refusals.hpp"
#include "failure_log.hpp"
#include "net/socket.hpp"
#include "proxy/access_log.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

namespace nebis::gateway {

struct Setup;

enum class UpstreamFailure : std::uint8_t { unreachable, broken, broken_reused, timeout };

/// What all I/O threads of a gateway use. **Threads**: safe.
struct Shared {
    explicit Shared(const Engine& running) : log_engine(running) {}

    void count_failure(UpstreamFailure kind) { ++upstream_failures[static_cast<std::size_t>(kind)]; }
    /// The engine's metrics and the gateway's, in the Prometheus text format.
    std::string metrics(const Setup& setup) const;

    /// For calls that block: name lookups, forward-auth, JWK sets, resolvers and record lookups.
    const std::shared_ptr<base::HandlerPool> blocking = std::make_shared<base::HandlerPool>(128);
    /// Requests that wait for such a call. Above the limit they are refused, so that a slow service causes no long
    /// queue.
    std::atomic<std::size_t> blocked_requests{0};
    static constexpr std::size_t most_blocked_requests = 2048;
    /// Starts the engine's calls for large bodies. Few threads, because each may hold a decompressed body.
    const std::shared_ptr<base::HandlerPool> hashing = std::make_shared<base::HandlerPool>(2);
    Engine log_engine;  ///< only for logging; requests use `Setup::engine`
    AccessLog access_log;
    http::FailureLog upstream_log{log_engine, telemetry::Level::warn, "the upstream failed"};
    http::FailureLog caller_log{log_engine, telemetry::Level::error, "the caller could not be checked"};
    http::FailureLog webhook_log{log_engine, telemetry::Level::warn, "a webhook delivery was refused"};
    http::FailureLog handshake_log{log_engine, telemetry::Level::warn,
                                   "a webhook delivery without an event id was passed on unprotected"};
    http::FailureLog other_delivery_log{
        log_engine, telemetry::Level::warn,
        "a webhook delivery was not passed on: it has the key of an earlier one, but differs from it"};
    telemetry::LogLimit other_credential_lines;
    http::FailureLog connection_log{log_engine, telemetry::Level::warn, "an HTTP connection failed"};

    std::atomic<bool> stopping{false};
    std::atomic<std::size_t> connections{0}, buffered_bytes{0};
    std::atomic<std::size_t> queued_requests{0};  ///< those that wait for an instance below `max-requests`
    /// The engine's threads may still count a replay after the gateway has gone.
    const std::shared_ptr<Memory> memory = std::make_shared<Memory>();
    std::size_t spare_memory = SIZE_MAX;  ///< what the process's limits left at the start
    const std::size_t max_open_files = open_file_limit();
    Refusals refusals{log_engine};
    std::array<std::atomic<std::uint64_t>, 6> responses{};  ///< by the first digit of the status; 0: none was sent
    std::array<std::atomic<std::uint64_t>, 4> upstream_failures{};
    std::atomic<std::uint64_t> reloads{0}, failed_reloads{0}, differing_deliveries{0};
    std::atomic<bool> last_reload_succeeded{true};
};

}  // namespace nebis::gateway
