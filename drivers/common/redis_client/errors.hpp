// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "redis_client/reply.hpp"

#include <string_view>

namespace nebis::redis {

/// Classifies an error reply. Known refusals come before a script's first write, so they count as not applied.
/// Unknown errors are `maybe_applied`. So is a missing privilege inside a script, whose earlier commands have run.
Error error_of(const Reply& reply, std::string_view doing);

/// Returns the `unavailable` error for a deadline that passed during `doing`.
Error took_too_long(std::string_view doing);

/// Turns `maybe_applied` into `unavailable`, because a read changes nothing.
Error of_a_read(Error error);

/// True if this server cannot take the write, so the client should look up the master before it retries.
bool wants_another_server(const Reply& reply) noexcept;

}  // namespace nebis::redis
