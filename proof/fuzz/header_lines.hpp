// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"
#include "nebis/request.hpp"

#include <string>
#include <string_view>

/// Reads lines of the form `name:value`, an empty line, and a body.
inline nebis::Request request_from_lines(std::string_view text) {
    nebis::Request request{.method = "POST", .path = "/hooks"};
    while (!text.empty()) {
        std::string_view value = nebis::base::next_piece(text, '\n');
        if (value.empty()) break;
        const std::string_view name = nebis::base::next_piece(value, ':');
        request.headers.push_back({std::string(name), std::string(value)});
    }
    request.body = text;
    return request;
}
