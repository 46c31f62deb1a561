// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "host/hosts.hpp"
#include "redis_client/transport.hpp"

namespace nebis::c {

/// Returns the program's connections for a section, or null if the section has no Redis host.
std::shared_ptr<const redis::Transport> redis_transport(const Hosts& hosts, const std::string& section,
                                                        const redis::Tls& tls);

/// Makes the store and the lock "redis" use the program's connections in each section that has a Redis host.
/// Throws `IdempotentException` if a host lacks a function.
void add_host_redis(Drivers& drivers, const Hosts& hosts);

}  // namespace nebis::c
