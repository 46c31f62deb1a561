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
};

/// Returns the last known state without waiting, and probes each store in the background. An idle instance therefore
/// reports an outage after `breaker.failures` calls, and the recovery at a later call. **Threads**: safe.
Health health_of(const Engine& engine);

}  // namespace nebis
