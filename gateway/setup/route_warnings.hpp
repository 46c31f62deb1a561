// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "setup/route.hpp"

namespace nebis::gateway {

/// Returns a warning for each setting with which the routes protect less than they seem to. Refuses a path in
/// another router's syntax. Each route also gets its own warnings.
std::vector<std::string> route_warnings(const Section& gateway, std::vector<Route>& routes);

}  // namespace nebis::gateway
