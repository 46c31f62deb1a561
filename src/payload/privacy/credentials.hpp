// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/credential_headers.hpp"
#include "nebis/answer.hpp"

#include <algorithm>
#include <vector>

/// Keeps credentials out of stored and replayed responses.
namespace nebis::payload {

inline bool has_credentials(const Response& response) noexcept {
    return std::ranges::any_of(response.headers,
                               [](const Header& header) { return base::is_credential_header(header.name); });
}

inline void remove_credentials(Response& response) noexcept {
    std::erase_if(response.headers, [](const Header& header) { return base::is_credential_header(header.name); });
}

inline Response without_credentials(Response response) noexcept {
    remove_credentials(response);
    return response;
}

}  // namespace nebis::payload
