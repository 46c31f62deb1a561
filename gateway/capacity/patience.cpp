// SPDX-License-Identifier: Apache-2.0
#include "capacity/patience.hpp"

#include "proxy/client.hpp"

#include <algorithm>

namespace nebis::gateway {

Fault overloaded(const Client& client, Limit limit) {
    client.worker.shared.refusals.add(limit, client.route_name());
    return {"overloaded", "too many requests are in progress"};
}

Fault dropped_fault() { return {"overloaded", "the request arrived too slowly for a gateway that is short of memory"}; }

std::optional<Fault> Patience::refusal() const {
    if (client_.worker.draining) return Fault{"overloaded", "the gateway is stopping"};
    if (Clock::now() >= due()) return overloaded(client_, limit_);
    return std::nullopt;
}

Time Patience::due() const noexcept {
    if (client_.socket.broken()) return since_;
    return client_.socket.ended() ? std::min(deadline_, since_ + half_close_grace) : deadline_;
}

}  // namespace nebis::gateway
