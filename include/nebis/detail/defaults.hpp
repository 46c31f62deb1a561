// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>

/// The defaults that drivers, adapters, the gateway or public headers need. These cannot include config/defaults.hpp,
/// which has all others.
namespace nebis::detail {

inline constexpr const char* default_key_header = "Idempotency-Key";

/// The gateway's `max-request-bytes`.
inline constexpr std::size_t default_gateway_request_bytes = std::size_t{16} << 20;

/// The longest time that a request waits for a store that is slow but alive. It is the default of Hikari's pool.
inline constexpr std::chrono::seconds max_wait_for_slow_store{30};

/// Ends the name of the topic or queue of parked messages.
inline constexpr const char* default_dead_letter_suffix = ".dead-letter";

}  // namespace nebis::detail
