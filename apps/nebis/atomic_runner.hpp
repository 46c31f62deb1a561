// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <memory>

namespace nebis::app {

/// The runner of `atomic` handlers on the engine's default data source; null if that has none.
Result<std::shared_ptr<TransactionRunner>> atomic_runner(const Engine& engine);

}  // namespace nebis::app
