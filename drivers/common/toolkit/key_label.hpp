// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <string_view>

namespace nebis::driver {

/// Returns a label such as "key 3f5a0c9d1b22…", which identifies a record without revealing its key.
std::string shown(std::string_view trace_id);

/// Returns the same label from the SHA-256 of the trace id, in hex.
std::string shown_digest(std::string_view hex);

/// Returns the `corrupt` error for a damaged record. `what` describes the damage.
Error damaged(std::string_view trace_id, std::string_view what);
Error damaged_digest(std::string_view hex, std::string_view what);

}  // namespace nebis::driver
