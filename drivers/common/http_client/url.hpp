// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

namespace nebis::http_client {

struct Url {
    std::string scheme;  ///< in lower case
    std::string host;    ///< an IPv6 address has its brackets
    std::string port;    ///< the scheme's default if none is written
    bool has_login = false;
};

/// Parses a URL as the client does. Returns nothing if it is malformed.
std::optional<Url> parse_url(const std::string& text);

/// Encodes the value of a query parameter.
std::string url_encoded(const std::string& text);

}  // namespace nebis::http_client
