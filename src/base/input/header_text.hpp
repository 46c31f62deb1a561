// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Checks of the header fields that a peer has sent. Returned views point into the headers.
namespace nebis::base {

bool is_field_name(std::string_view name) noexcept;
/// False if `value` contains a control character other than a tab.
bool is_field_value(std::string_view value) noexcept;

/// The values of all headers of that name, in order. The name is case-insensitive.
std::vector<std::string_view> header_values(std::span<const Header> headers, std::string_view name);

/// Whether `text` can be a principal or tenant: 1 to 1024 bytes that a header carries unchanged.
bool is_identity_text(std::string_view text) noexcept;

/// Makes a peer's text safe for a log or terminal. Bytes outside printable ASCII become `\xNN`, and bytes after the
/// first `limit` become "...".
std::string printable(std::string_view text, std::size_t limit);

}  // namespace nebis::base
