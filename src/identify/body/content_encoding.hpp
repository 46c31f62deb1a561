// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::identify {

/// Both are empty for damaged data, and if the result would exceed `max_bytes`.
std::optional<std::string> gunzipped(std::string_view bytes, std::size_t max_bytes);
std::optional<std::string> inflated_without_wrapper(std::string_view bytes, std::size_t max_bytes);

/// The body of a request whose Content-Encoding is gzip or deflate, decompressed. Empty for any other encoding, for
/// damaged data, and if the result would exceed `max_bytes`.
std::optional<std::string> decoded_body(const Request& request, std::size_t max_bytes);

}  // namespace nebis::identify
