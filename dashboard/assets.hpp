// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace nebis::dashboard {

/// One file of the page.
struct Asset {
    std::string_view path;  ///< without a leading slash, such as "index.html"
    std::string_view content_type;
    std::string_view bytes;
};

/// Returns the files that the build has embedded. They refer to each other and to the API by relative URLs, so
/// "index.html" must be served at an address that ends with a slash.
std::span<const Asset> assets();

}  // namespace nebis::dashboard
