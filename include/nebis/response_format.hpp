// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/error.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// A response as one blob with a checksum, for store drivers. Every later version of Nebis can read it.
namespace nebis::response_format {

/// How many bytes of each body a list with `RecordQuery::details` needs.
inline constexpr std::size_t listed_bytes = 4096;

/// The blob is never empty.
std::string encode(const Response& response);

/// **Errors**: `corrupt` if the blob is truncated, altered, or in a format that this version does not support.
Result<Response> decode(std::string_view blob);

/// Returns what a list needs, from the first `listed_bytes` of a blob. Returns nothing if they do not begin a response.
std::optional<Response> decode_head(std::string_view head);

}  // namespace nebis::response_format
