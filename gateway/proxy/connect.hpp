// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "proxy/client.hpp"

namespace nebis::gateway {

/// A connection to an upstream. Nothing has been sent for this request.
struct Link {
    std::unique_ptr<Socket> socket;  ///< null if no address could be reached
    const Endpoint* endpoint = nullptr;
    bool reused = false;
};

/// Takes a connection from the pool or opens one, trying each address once. Logs and counts a failure.
Task<Link> connect_upstream(Client& client, const std::shared_ptr<const Upstream>& upstream, bool for_protected);

}  // namespace nebis::gateway
