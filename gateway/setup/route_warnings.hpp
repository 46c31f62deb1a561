// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "setup/route.hpp"

namespace nebis::gateway {

/// Returns a warning for each setting with which the routes protect less than they seem to. Refuses a path in
/// another router's syntax.
std::vector<std::string> route_warnings(const Section& gateway, const std::vector<Route>& routes);

}  // namespace nebis::gateway
