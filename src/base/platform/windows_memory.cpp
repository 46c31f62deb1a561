// SPDX-License-Identifier: Apache-2.0
#include "base/platform/memory.hpp"

#include <cstdint>

namespace nebis::platform {

std::size_t spare_memory() { return SIZE_MAX; }

}  // namespace nebis::platform
