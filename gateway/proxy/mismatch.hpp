// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/senders/field_marks.hpp"
#include "nebis/engine.hpp"

namespace nebis::gateway {

/// Why the engine found another request hash under a key.
struct Mismatch {
    enum class Cause : std::uint8_t {
        other_request,
        other_credential,  ///< or another host, tenant or account
        lock_remains,      ///< the key is free, and only the lock of its last attempt is not released yet
        may_run,           ///< ask the engine again, with `redirects`
    };
    Cause cause;
    int original_status = 0;  ///< `other_credential`: the stored status if it is no success
    unsigned redirects = 0;
    std::vector<identify::FieldDifference> differences = {};  ///< `other_credential`: empty if the record does not tell
};

/// Reads the record, so it blocks. Throws if the store is unavailable.
///
/// A 307 or 308 does not prove that nothing happened, so it is stored like any response. The request that follows it
/// gets a record of its own, and a retry that starts again at the first path gets both replays.
Mismatch explain_mismatch(const Engine& engine, const Operation& operation, Request request, bool allows_corrections);

/// Whether a webhook's copy for an endpoint with a query has reserved this request's key. It blocks and throws too.
bool is_key_reserved(const Engine& engine, const Operation& operation, const Request& request);

}  // namespace nebis::gateway
