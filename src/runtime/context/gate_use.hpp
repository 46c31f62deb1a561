// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "payload/cache_only.hpp"
#include "runtime/backend/gate_client.hpp"

namespace nebis::runtime {

/// Applies to requests only. A purge always reaches the gate, because other instances may have cached the response.
inline payload::GateUse gate_use(const config::OperationSettings& settings, const GateClient* gate) {
    if (!gate) return payload::GateUse::nothing;
    // A committed claim keeps duplicates away from a transaction as well as a lock does.
    const bool commits_claim = settings.mode == Mode::atomic && settings.claim != Claim::inside;
    const bool needs_lock = !commits_claim || !settings.fail_open || settings.profile == Profile::article;
    return needs_lock ? payload::GateUse::lock_and_cache : payload::use_without_lock(*gate->gate());
}

}  // namespace nebis::runtime
