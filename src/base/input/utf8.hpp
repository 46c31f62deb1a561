// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

namespace nebis::base {

/// The offset of the first malformed sequence (overlong, surrogate, truncated or above U+10FFFF), or the text's size.
std::size_t utf8_prefix(std::string_view text) noexcept;
inline bool is_utf8(std::string_view text) noexcept { return utf8_prefix(text) == text.size(); }

/// The length of the first sequence; 0 if it is malformed.
std::size_t utf8_sequence(std::string_view text) noexcept;
/// The first character, which must be well-formed.
char32_t code_point(std::string_view text) noexcept;

}  // namespace nebis::base
