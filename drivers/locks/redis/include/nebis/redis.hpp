// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/gate.hpp"
#include "nebis/redis_options.hpp"

#include <memory>

/// Locks and cached results in Redis, in front of any store. The store decides, so a Redis that is flushed, fails over
/// or is unavailable cannot make two attempts count.
namespace nebis::redis {

/// Returns the gate, which connects on first use. Taking a lock and releasing it each cost one round trip.
///
/// **Errors**: `misconfigured` for invalid options. Its sessions return `unavailable` if nothing was applied
/// (unreachable, LOADING, READONLY, failover), `overloaded` for full memory or too many clients, `misconfigured` for a
/// wrong password, a missing permission or a wrong certificate, and `maybe_applied` for a lost reply.
/// **Time**: every call returns by its deadline. After a failed connection, further ones to that address fail
/// immediately for a growing pause of at most half a second.
/// **Threads**: safe.
Result<std::shared_ptr<Gate>> gate(Options options = {});

/// The lock and the result cache separately, for use with `compose`. Errors and deadlines are as above.
/// **Threads**: safe. Each running call has its own connection; up to eight idle ones are kept.
Result<std::shared_ptr<Lock>> lock(Options options = {});
Result<std::shared_ptr<ResultCache>> result_cache(Options options = {});

/// Converts the `lock` settings of a configuration. **Errors**: `misconfigured` with the code "redis-setting".
Result<Options> options_of(const DriverSettings& settings);

/// Registers the gate driver "redis" and its settings.
void add_to(Drivers& drivers);

}  // namespace nebis::redis
