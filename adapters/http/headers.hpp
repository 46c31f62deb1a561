// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/request.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Decides which response headers are sent, and which are stored for duplicates.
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

/// True if the name is a token and the value has no control character but tab. This prevents response splitting.
bool valid_header(const Header& header) noexcept;

/// Removes the headers that a handler may not send: invalid ones, those that the transport writes, hop-by-hop ones and
/// those that `Connection` names.
std::vector<Header> end_to_end(std::vector<Header> headers);

/// False for credentials, and for headers that belong to one connection or that the transport writes.
bool may_replay_header(std::string_view name) noexcept;

/// For entry points that store all of a handler's headers: removes those that commonly carry a credential, such as
/// X-Auth-Token, unless `further` names them and they may be replayed.
void remove_unlisted_credentials(std::vector<Header>& headers, const std::vector<std::string>& further) noexcept;

/// True if the header is stored with a response: a duplicate needs it, or it is in `further`. Credentials,
/// per-response headers and hop-by-hop headers are never stored, even if `further` names them.
bool keeps_header(std::string_view name, const std::vector<std::string>& further) noexcept;

/// The stored headers of a response: those of `keeps_header`, and every other one that is safe to replay.
std::vector<Header> replayed_headers(const std::vector<Header>& headers, const std::vector<std::string>& further);

/// The name under which the gateway stores `Set-Cookie` for a route with `replay-cookies`.
inline constexpr std::string_view stored_cookie_header = "Idempotency-Set-Cookie";
inline constexpr std::string_view outcome_header = "Idempotency-Outcome";
/// Tells a gateway that the service keeps this request open, and that a retry must reach the service.
inline constexpr std::string_view unfinished_header = "Idempotency-Unfinished";
/// What `outcome_header` says. A repeated header or an undefined value means `unknown`, so that a mistake in it never
/// runs a request twice.
std::optional<Certainty> stated_outcome(const std::vector<Header>& headers) noexcept;

/// Returns `text` if it is safe to echo as a request id (1 to 128 of [A-Za-z0-9._:/+=@-]), and otherwise an empty view.
std::string_view sane_request_id(std::string_view text) noexcept;
/// 128 random bits in hex.
std::string random_request_id();

}  // namespace nebis::http
