// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

/// The value stored under a lock's name, for lock services that cannot expire a lock with millisecond precision.
namespace nebis::driver {

using WallClock = std::function<std::chrono::system_clock::time_point()>;

/// A lock's owner and expiry time. It uses the wall clock, the only clock that instances share with such a service. A
/// wrong clock causes extra reads of the store, never a second effect. If the expiry time is wrong, the service's own
/// time limit still ends the lock.
struct LockValue {
    Owner owner;
    std::int64_t until_millis = 0;  ///< since 1970
};

/// Returns 24 bytes: the owner (16), then the expiry time (8, big endian). One owner's values thus sort by expiry time.
std::string encode(const LockValue& mark);
/// Empty if `encode` did not produce these bytes. Treat that as no lock.
std::optional<LockValue> decode_mark(std::string_view bytes);

/// Milliseconds since 1970 by `clock`, or by the system clock if `clock` is empty.
std::int64_t wall_millis(const WallClock& clock);
/// Returns `now_millis` plus the lease, which is clamped to between 1 ms and 100 years.
std::int64_t end_of_lease(std::int64_t now_millis, std::int64_t lease_millis);

/// Returns `<prefix>idempotent:lock:<SHA-256 of the trace id, in hex>`, so the name never contains a caller's raw key.
std::string lock_name(std::string_view prefix, std::string_view trace_id);
/// **Errors**: `misconfigured` (code `word`) unless the prefix has at most 64 characters, all in [A-Za-z0-9._:/-].
Result<void> check_prefix(std::string_view prefix, const char* word);

}  // namespace nebis::driver
