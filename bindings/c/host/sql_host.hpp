// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "host/hosts.hpp"

namespace nebis::c {

/// Registers the store driver "host-sql": the plain SQL store on the program's connections.
void add_host_sql(Drivers& drivers, const Hosts& hosts);

}  // namespace nebis::c
