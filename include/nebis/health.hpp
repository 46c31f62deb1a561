// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

/// The readiness of an instance, for load balancers and orchestrators.
namespace nebis {

class Configuration;
class Engine;

struct Health {
    /// False if this instance would refuse every protected request.
    bool ready = true;
    bool draining = false;  ///< `Engine::drain` was called
    /// The unavailable stores and lock services, by their names in the metrics ("primary", "lock"). An instance can be
    /// ready without some of them.
    std::vector<std::string> away;
    /// If `defaults` is not set: the risk, and the lines to add. It does not affect `ready`.
    std::string defaults_warning = {};
};

/// Returns the last known state without waiting, and probes each store in the background. An idle instance therefore
/// reports an outage after `breaker.failures` calls, and the recovery at a later call. **Threads**: safe.
Health health_of(const Engine& engine);

/// Returns `Health::defaults_warning` of an instance with this configuration.
std::string defaults_warning_of(const Configuration& configuration);

}  // namespace nebis
