// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

namespace nebis::base {

/// 128 random bits from the kernel, new for each attempt and never shared with a forked child. They are not derived
/// from the key, thread, clock or request. Aborts if the kernel provides no randomness, because ownership would be
/// unsafe.
Owner new_owner_id();

}  // namespace nebis::base
