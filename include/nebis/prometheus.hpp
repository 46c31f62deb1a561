// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/fwd.hpp"
#include "nebis/standard.hpp"

namespace prometheus {
class Collectable;
}

namespace nebis {

/// Returns the engine's metrics for prometheus-cpp: `exposer.RegisterCollectable(nebis::collectable(engine))`.
/// **Lifetime**: it is a handle to the engine, so an exposer's weak pointer is valid for as long as the engine exists.
std::shared_ptr<prometheus::Collectable> collectable(const Engine& engine);

}  // namespace nebis
