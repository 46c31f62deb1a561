// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/error.hpp"

#include <string>
#include <string_view>

namespace nebis::payload {

/// Encodes a response as one blob. All stores and caches use this format, and every later version can read it.
std::string encode_response(const Response& response);

/// Encodes a body from an adopted table that stored neither status nor headers.
std::string bare_response(std::string_view body);

/// The status of a Response whose body is a sealed snapshot (see Sealer). Its blob is the unchanged body, which already
/// has a format tag. No handler uses this status.
constexpr int sealed_status = -0x5EA1ED;

/// **Errors**: `corrupt` if the blob is truncated, altered, or in a format that this version does not support.
Result<Response> decode_response(std::string_view blob);

}  // namespace nebis::payload
