// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <cstddef>

namespace nebis::detail {

/// Ends a stop that has its own deadline. It logs the records that are left unfinished and returns their number. The
/// engine's destructor then waits for no call.
std::size_t give_up(const Engine& engine);

}  // namespace nebis::detail
