// SPDX-License-Identifier: Apache-2.0
#include "base/input/utf8.hpp"

#include <utf8.h>

namespace nebis::base {

std::size_t utf8_prefix(std::string_view text) noexcept {
    return static_cast<std::size_t>(utf8::find_invalid(text.begin(), text.end()) - text.begin());
}

std::size_t utf8_sequence(std::string_view text) noexcept {
    for (std::size_t size = 1; size <= 4 && size <= text.size(); ++size)
        if (is_utf8(text.substr(0, size))) return size;
    return 0;
}

char32_t code_point(std::string_view text) noexcept { return utf8::unchecked::peek_next(text.begin()); }

}  // namespace nebis::base
