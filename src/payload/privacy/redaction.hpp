// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/noise.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::payload {

/// Returns the JSON body with "***" in place of the values at `paths` ("*" matches any member or element), and without
/// whitespace. Returns nothing if the body is not JSON, or is too deep or too large. Such a body must not be stored,
/// because it cannot be redacted.
std::optional<std::string> redacted_json(std::string_view body, const identify::NoiseFilter& paths,
                                         std::size_t max_bytes);

}  // namespace nebis::payload
