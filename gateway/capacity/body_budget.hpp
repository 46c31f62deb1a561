// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "proxy/client.hpp"

/// Limits the memory and the time that the bodies of protected requests take from other requests.
namespace nebis::gateway {

/// Sets the memory limit from the settings and from `Shared::spare_memory`. Warns of each route that allows a body
/// which can never fit.
void apply_memory_limit(Shared& shared, const Setup& setup);

/// Takes room for what has arrived of `client.body`. Returns false if that needs `wait_for_body_room`.
bool take_body_room(Client& client);
/// Returns a refusal if the body can never fit, or if it does not fit in time. Without `may_wait`, there is no time.
Task<std::optional<Fault>> wait_for_body_room(Client& client, bool may_wait);

/// Whether hashing the request would hold up an I/O thread.
bool is_slow_to_hash(const Client& client) noexcept;

}  // namespace nebis::gateway
