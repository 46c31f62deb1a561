// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "world.hpp"

namespace nebis::sim {

extern const Workload checkouts_in_steps;

}  // namespace nebis::sim
