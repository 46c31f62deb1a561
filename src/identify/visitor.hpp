// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/senders/sender.hpp"
#include "nebis/request.hpp"

#include <algorithm>
#include <string_view>

/// What the Spring starter says about a request whose key is its content. It uses header names that HTTP cannot carry.
namespace nebis::identify {

/// Tells an anonymous visitor from the others, so that each has its own keys. Release 0.4.0 gave them the same keys.
inline constexpr std::string_view visitor_header = ":visitor";
/// The address of the client, also behind proxies. It names a caller that has neither a login nor a session.
inline constexpr std::string_view client_address_header = ":address";
/// Names a series of the caller's requests that is kept apart from its other requests. See request_series.hpp.
inline constexpr std::string_view series_header = ":series";

/// Returns the value of one of these headers; empty if it is not set.
inline std::string_view starter_header(const Request& request, std::string_view name) noexcept {
    const auto found = std::ranges::find(request.headers, name, &Header::name);
    return found == request.headers.end() ? std::string_view() : std::string_view(found->value);
}

inline std::string_view visitor_of(const Request& request) noexcept {
    const bool from_spring = request.sender && request.sender->entry_point == Sender::EntryPoint::spring;
    return from_spring ? starter_header(request, visitor_header) : std::string_view();
}

inline Request without_visitor(Request request) {
    std::erase_if(request.headers, [](const Header& header) { return header.name == visitor_header; });
    return request;
}

}  // namespace nebis::identify
