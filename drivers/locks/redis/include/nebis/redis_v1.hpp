// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/redis.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

/// Finds and deletes the locks that version 1 (the original Java component) left in Redis: one string
/// `idempotent:<trace id>` for each request. They do not affect Nebis, but they use memory, and some never expire.
namespace nebis::redis {

/// A key whose name has the form of a version 1 lock. Nebis' own keys are excluded: those that contain
/// `:{`, `idempotent:lock:` or `idempotent:record:`, and the locks that `v1-compat` takes.
struct V1Key {
    enum class Kind : std::uint8_t {
        left_behind,  ///< a string that never expires
        limited,      ///< a string that expires in `rest_millis`; its request may still be running
        foreign,      ///< not a string, so not a lock; never deleted
    };
    Kind kind = Kind::foreign;
    std::int64_t rest_millis = 0;  ///< for `limited`
    std::string shown;             ///< a label such as "key 3f5a0c9d1b22…" that does not reveal the key
};

struct V1Options {
    /// Makes `v1_clean` delete expiring keys too. Set it only when no version 1 instance is running, because those keys
    /// block its duplicates.
    bool limited_too = false;
    std::size_t most = SIZE_MAX;  ///< the most keys that `v1_clean` deletes
    std::size_t page = 500;       ///< keys per scan step, so that Redis is not blocked
};

struct V1Count {
    std::size_t left_behind = 0;
    std::size_t limited = 0;
    std::size_t foreign = 0;
    std::size_t deleted = 0;  ///< set by `v1_clean`
};

/// Scans all such keys, on every master of a Cluster, and calls `each` on this thread. It changes nothing. Keys that
/// are added or removed during the scan may be missed.
/// **Errors**: as for the gate's sessions. **Time**: returns by `deadline`.
Result<V1Count> v1_scan(const Options& options, const V1Options& how, const std::function<void(const V1Key&)>& each,
                        Deadline deadline);

/// Deletes each key if, at that moment, it is still a string without an expiry (or with one, for `limited_too`). Errors
/// and deadlines are as above; completed deletions remain.
Result<V1Count> v1_clean(const Options& options, const V1Options& how, Deadline deadline);

}  // namespace nebis::redis
