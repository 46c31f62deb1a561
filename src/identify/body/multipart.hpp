// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis::identify {

/// One part of a multipart body. All members are views into that body.
struct Part {
    std::string_view name;  ///< as written in Content-Disposition, without quotes; empty if there is none
    std::optional<std::string_view> file_name;
    /// The other headers, such as Content-Type, in the order sent. Content-Length is left out.
    std::vector<std::pair<std::string_view, std::string_view>> headers;
    std::string_view content;
};

/// The parts of a multipart body (RFC 2046, RFC 7578), sorted by name; parts of the same name keep their order.
/// **Errors**: `rejected_input` with code "body-invalid" for anything that parsers might read differently.
Result<std::vector<Part>> parse_multipart(std::string_view body, std::string_view boundary);

}  // namespace nebis::identify
