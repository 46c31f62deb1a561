// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/extend.hpp"

#include <string>

namespace nebis {

/// Returns the drivers that Nebis was built with: the stores "elasticsearch", "memory", "mongodb", "mysql", "postgres",
/// "redis" and "sqlite", and the locks "etcd", "local", "redis" and "zookeeper". Add your own extensions and drivers,
/// then pass the result to `Engine::open(file, drivers)`.
Drivers standard_drivers();

/// The lock service that a configuration file names, for programs that connect to it themselves.
struct LockService {
    std::string driver;       ///< such as "redis", "local" or "none"
    DriverSettings settings;  ///< as passed to the driver's factory
};
/// Reads the configuration as `Engine::open` does, but opens no connection. **Errors**: `misconfigured`.
Result<LockService> lock_service(const std::string& file, const OpenOptions& options = {});

}  // namespace nebis
