// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <string_view>

namespace nebis::bulk {

struct DecodedText {
    std::string text;  ///< UTF-8 without a byte order mark
    std::string encoding;
};

/// `encoding` is an iconv name. If it is empty, the text must be in Unicode, GB18030 or Windows-1252.
Result<DecodedText> decode_text(std::string_view bytes, const std::string& encoding = {});

/// Removes a byte order mark, and converts such a text to UTF-8. Other bytes are returned as they are.
std::string without_byte_order_mark(std::string bytes);

/// A `rejected_input` error with the code "invalid".
Error bad_input(std::string message, std::string hint = {});
/// The start of an operator's text, in quotes, for a message.
std::string in_quotes(std::string_view text);

}  // namespace nebis::bulk
