// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "payload/cache_only.hpp"
#include "runtime/backend/gate_client.hpp"

namespace nebis::runtime {

/// Applies to requests only. A purge always reaches the gate, because other instances may have cached the response.
inline payload::GateUse gate_use(const config::OperationSettings& settings, const GateClient* gate) {
    if (!gate) return payload::GateUse::nothing;
    if (!settings.fail_open || settings.profile == Profile::article) return payload::GateUse::lock_and_cache;
    const payload::GateUse without_lock = payload::use_without_lock(*gate->gate());
    // A committed claim keeps duplicates away from a transaction as well as a lock does.
    if (settings.mode == Mode::atomic && settings.claim != Claim::inside) return without_lock;
    // So it does if every commit needs a write mark, which only the record's owner can set.
    const bool is_fenced_by_marks = settings.mode == Mode::execute && settings.marks_writes;
    return is_fenced_by_marks && without_lock == payload::GateUse::nothing ? without_lock
                                                                           : payload::GateUse::lock_and_cache;
}

}  // namespace nebis::runtime
