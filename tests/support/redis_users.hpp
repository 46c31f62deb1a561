// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/redis_options.hpp"

#include <string>
#include <vector>

/// The users that Nebis connects as in tests. Every `RedisServer` has them, with the rights read from the drivers'
/// READMEs. The user `default` is for inspection and fault injection.
namespace nebis::test {

inline redis::Credentials redis_store_user() { return {"nebis-store", "store-secret", {}}; }
inline redis::Credentials redis_lock_user() { return {"nebis-lock", "lock-secret", {}}; }
/// The user `default`, which has all rights.
inline redis::Credentials redis_admin() { return {{}, "admin-secret", {}}; }
/// `redis_admin()` before Redis 6.2, whose Sentinels have no users.
redis::Credentials redis_sentinel_user();

/// The arguments of `ACL SETUSER` for each user of a server with these command-line options.
std::vector<std::vector<std::string>> documented_redis_users(const std::vector<std::string>& options, bool sentinel);

}  // namespace nebis::test
