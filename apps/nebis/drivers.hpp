// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/starter.hpp"

#ifdef NEBIS_BUILD_GATEWAY
#include "nebis/gateway.hpp"
#endif

namespace nebis::app {

/// The standard drivers and the gateway's keys, so that every subcommand can read a gateway's configuration file.
inline Drivers program_drivers() {
    Drivers drivers = standard_drivers();
#ifdef NEBIS_BUILD_GATEWAY
    gateway::add_to(drivers);
#endif
    return drivers;
}

}  // namespace nebis::app
