// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "capacity/patience.hpp"
#include "proxy/client.hpp"

#include <expected>

namespace nebis::gateway {

/// A connection to an upstream. Nothing has been sent for this request.
struct Link {
    std::unique_ptr<Socket> socket;  ///< null if no address could be reached
    Balancer::Slot slot;
    bool reused = false;
    std::optional<Fault> refusal;  ///< set if there is no socket for lack of capacity
    bool lacks_slot = false;       ///< there is no socket because all instances are at `max-requests`
};

enum class Reuse : std::uint8_t { never, verified, unverified };

/// Takes a slot at an instance, unless the request would have to wait for it.
Balancer::Choice choose_instance(Client& client, const Upstream& upstream, const Instances& tried = {},
                                 const Balancer::Ticket* ticket = nullptr);
/// Waits in the upstream's queue. The choice has no slot if no instance is left to wait for.
Task<std::expected<Balancer::Choice, Fault>> wait_for_instance(Client& client, const Upstream& upstream,
                                                               const Instances& tried, const Patience& patience);

/// Takes a connection from the pool or opens one, trying each instance once. It starts with `slot`, if that is taken.
/// It waits up to `max_wait` for an instance that is below its limit, and without `max_wait` sets `Link::lacks_slot`.
/// Logs and counts any other failure.
Task<Link> connect_upstream(Client& client, const Upstream& upstream, Reuse reuse, Balancer::Slot slot,
                            std::optional<std::chrono::milliseconds> max_wait);

}  // namespace nebis::gateway
