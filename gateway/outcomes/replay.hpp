// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/head.hpp"
#include "setup/route.hpp"

/// Keeps a stored response usable for a retry: its content coding and its cookies.
namespace nebis::gateway {

/// Appends the `Accept-Encoding` lines of a protected request.
void append_accept_encoding(std::string& out, const Route& route, const Head& request);

/// Decompresses a gzip body of up to 16 MiB if the request does not accept gzip.
void decode_if_not_accepted(Response& replay, const Head& request);
/// The size of the body, or of its decoded form if that is larger.
std::size_t max_replayed_bytes(const Response& replay);

/// Returns copies of the headers named `from`, with the name `to`.
std::vector<Header> renamed_headers(const std::vector<Header>& headers, std::string_view from, std::string_view to);

/// Returns what a record keeps of a response. Throws as `Exchange::keep` does.
Response stored_form(const http::Exchange& exchange, Response response, bool with_cookies);

/// A digest of the path and query, whatever the final slash, scheme and host are; empty if the target is invalid.
std::string target_digest(std::string_view target);
/// That of the location of a 307 or 308 which states no outcome; otherwise empty. If it is the request's own, the
/// response asks for the request again, and replaying it would send the client in a circle.
std::string redirect_digest(const Response& response);

}  // namespace nebis::gateway
