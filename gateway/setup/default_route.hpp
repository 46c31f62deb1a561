// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "setup/route.hpp"

#include <vector>

namespace nebis::gateway {

/// Lets the route `default` protect each write that has a key and that no other route takes. Unless the configuration
/// has that route, it is added to `routes`.
void complete_default_route(const Section& gateway, std::vector<Route>& routes, RouteParts& parts);

}  // namespace nebis::gateway
