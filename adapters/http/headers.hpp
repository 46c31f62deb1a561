// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Which headers of an answer travel, and which are kept for duplicates.
namespace nebis::http {

bool same_name(std::string_view left, std::string_view right) noexcept;

/// The first header of that name; null when absent.
const Header* find_header(const std::vector<Header>& headers, std::string_view name) noexcept;

/// The items of "a, b" without blanks around them; empty ones are left out.
std::vector<std::string_view> list_items(std::string_view text);

/// True for `Access-Control-…`.
bool is_cors_header(std::string_view name) noexcept;

/// Removes the headers that only Nebis may set: `Idempotency-Replayed`, its configured name and `Idempotency-Status`.
void remove_reserved_headers(std::vector<Header>& headers, std::string_view replayed_header);

/// A token, and a value without control characters: what can be written on the wire without splitting the answer.
bool valid_header(const Header& header) noexcept;

/// Headers that the transport itself writes, hop-by-hop ones, and those that `Connection` names: never passed on from a
/// handler.
std::vector<Header> end_to_end(std::vector<Header> headers);

/// What a duplicate needs to read the kept bytes as the first caller did, and to find what was made. README.md
/// names them for users.
std::span<const std::string_view> always_kept_headers() noexcept;

/// The headers that are stored with an answer: those above and `further`. Over both stands a list of what is never
/// kept, which no setting can switch off.
bool keeps_header(std::string_view name, const std::vector<std::string>& further) noexcept;
std::vector<Header> kept_headers(const std::vector<Header>& headers, const std::vector<std::string>& further);

/// A request id that may be echoed: 1 to 128 of [A-Za-z0-9._:/+=@-]; empty otherwise.
std::string_view sane_request_id(std::string_view text) noexcept;
/// 128 random bits in hex.
std::string random_request_id();

}  // namespace nebis::http
