// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <string>

namespace nebis::gateway::admin {

/// The gauges of the records that need an operator, read from the store, so that they exist while no instance runs.
/// They are missing while a store is unavailable.
std::string fleet_metrics(const Admin& admin);

}  // namespace nebis::gateway::admin
