// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace nebis::platform {

/// The bytes that the process can still take under its resource limits and those of its control groups. Without a
/// limit, the result is larger than any memory.
std::size_t spare_memory();

}  // namespace nebis::platform
