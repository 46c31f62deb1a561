// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace nebis::identify {

struct KeyLength {
    std::size_t min = 1;
    std::size_t max = 255;
};

/// The key in one `Idempotency-Key` field value.
///
/// A Structured Field String (RFC 8941 §3.3.3: `"k"`, printable ASCII, `\"` and `\\` the only escapes). Parameters
/// after it are ignored. Unless `strict`, unquoted text (`k`) is also accepted and trimmed, but a comma in it means a
/// list and is rejected. The quoted and the unquoted form of a text are the same key.
/// **Errors**: `rejected_input`, code "key-invalid". Never quotes the value.
Result<std::string> parse_key_field(std::string_view value, bool strict, KeyLength length = {});

}  // namespace nebis::identify
