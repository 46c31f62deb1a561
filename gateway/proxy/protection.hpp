// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "proxy/client.hpp"
#include "telemetry/metrics.hpp"

namespace nebis::gateway {

/// Serves a request that matched a protected route or its token path: reads the body, identifies the caller, and lets
/// the engine decide. Returns false if the request is to be forwarded without protection instead.
Task<bool> protect(Client& client, const Match& match);

/// For a request that matched no route: warns, once for each configuration, if its client expects protection.
void report_unrouted_key(const Client& client);
/// The same for a request that lacks its route's optional key header. It is counted too.
void report_keyless(const Client& client);
/// In observe mode: counts a refusal that enforcement would have given before the engine saw the request.
void count_would(Client& client, telemetry::Would would);

}  // namespace nebis::gateway
