// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"

/// A gate that serves only as a response cache. It takes no lock, so it turns no request away.
///
/// `enter` returns the cached result. If there is none, it leaves a ticket in the result's place, and returns `granted`
/// if the ticket is this owner's and the key is not locked, or else `held`. `leave` caches a result only in place of
/// the owner's ticket. A purge deletes the ticket, so a response that was read before it cannot be cached after it.
namespace nebis::payload {

/// What the requests of an operation ask of its gate.
enum class GateUse { lock_and_cache, cache, nothing };

/// A Gate can optionally implement this.
class CacheOnlyGate {
public:
    virtual ~CacheOnlyGate() = default;
    /// For operations that are safe without a lock.
    virtual GateUse use_without_lock() const noexcept = 0;
};

/// The sessions of such a gate implement this.
class CacheOnlySession {
public:
    virtual ~CacheOnlySession() = default;
    /// A session on the same connection that takes no locks.
    virtual GateSession& without_locks() = 0;
};

inline GateUse use_without_lock(const Gate& gate) noexcept {
    const auto* const cache = dynamic_cast<const CacheOnlyGate*>(&gate);
    return cache ? cache->use_without_lock() : GateUse::lock_and_cache;
}

/// Returns `session` itself if it always locks.
inline GateSession& without_locks(GateSession& session) {
    auto* const cache = dynamic_cast<CacheOnlySession*>(&session);
    return cache ? cache->without_locks() : session;
}

}  // namespace nebis::payload
