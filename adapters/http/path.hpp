// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <string_view>

namespace nebis::http {

/// A request target in normalized form.
struct Target {
    /// Begins with '/'. Unreserved characters are unescaped, and other escapes are in upper case. Has no empty or "."
    /// segment and no trailing slash.
    std::string path;
    std::string query;      ///< As received, without '?'.
    std::string authority;  ///< Empty unless the target is absolute ("http://host:80/x").
};

/// Normalizes `//`, `/./`, `%70` and a trailing `/`, so that spellings of one path cannot become different operations.
/// Refuses what servers interpret in different ways: `..`, `;x=1`, `%2F`, `%5C`, `\` and control characters.
/// **Errors**: `rejected_input` with the rule that was broken.
Result<Target> parse_target(std::string_view target);

/// True if `text` is exactly `host[:port]`.
bool valid_authority(std::string_view text) noexcept;

}  // namespace nebis::http
