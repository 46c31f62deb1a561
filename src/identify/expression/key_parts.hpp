// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::identify {

/// A piece of a key: text written in the rule (`fixed`), or taken from the request.
struct KeyPart {
    std::string text;
    bool fixed = false;
};

/// The maximum length of a key that a rule or a generator computes.
inline constexpr std::size_t max_key_bytes = 4096;

/// Joins the pieces into one key, so that different pieces never give the same key ("1:2" + ":" + "3" differs from
/// "1" + ":" + "2:3").
///
/// The key is usually the plain text, such as "7:3". That text is unambiguous if it does not begin with '~', no two
/// request values are adjacent, and no request value contains a character of a fixed piece between two values (or of
/// `further`, for rules whose pieces vary). Otherwise the key is '~' and each piece with its length: "~3:1:21=:1:3".
/// **Errors**: `rejected_input`. "key-missing" if a request value is blank or there is none, because unrelated requests
/// would share such a key. "key-invalid" if the key is longer than `max_key_bytes`.
Result<std::string> join_key(const std::vector<KeyPart>& parts, std::string_view further = {});

}  // namespace nebis::identify
