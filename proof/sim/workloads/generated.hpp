// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "world.hpp"

namespace nebis::sim {

extern const Workload generated_programs;

}  // namespace nebis::sim
