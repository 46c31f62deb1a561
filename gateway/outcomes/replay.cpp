// SPDX-License-Identifier: Apache-2.0
#include "outcomes/replay.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "headers.hpp"
#include "identify/body/content_encoding.hpp"
#include "path.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

constexpr std::size_t max_decoded_replay_bytes = 16 << 20;

bool accepts_gzip(const Head& request) {
    for (std::string_view rest = request.value("Accept-Encoding"); !rest.empty();) {
        std::string_view item = base::next_piece(rest, ',');
        if (!base::equal_ignoring_case(base::trim(base::next_piece(item, ';')), "gzip")) continue;
        return item.empty() || item.find_first_of("123456789") != std::string_view::npos;  // not q=0
    }
    return false;
}

/// AWS Signature Version 4 and HTTP message signatures list the headers that they cover, in lower case.
bool signs_accept_encoding(const Head& request) {
    for (const auto text :
         {request.value("Authorization"), request.value("Signature-Input"), request.value("Signature"), request.query})
        if (text.find("accept-encoding") != std::string_view::npos) return true;
    return false;
}

}  // namespace

void append_accept_encoding(std::string& out, const Route& route, const Head& request) {
    if (route.accept_encoding != AcceptEncoding::keep && !signs_accept_encoding(request)) {
        const bool gzip = route.accept_encoding == AcceptEncoding::gzip && accepts_gzip(request);
        return append_field(out, "Accept-Encoding", gzip ? "gzip" : "identity");
    }
    for (const Field& field : request.fields)
        if (base::equal_ignoring_case(field.name, "Accept-Encoding")) append_field(out, field.name, field.value);
}

void decode_if_not_accepted(Response& replay, const Head& request) {
    const Header* coding = http::find_header(replay.headers, "Content-Encoding");
    if (coding == nullptr || !base::equal_ignoring_case(coding->value, "gzip") || accepts_gzip(request)) return;
    auto decoded = identify::decoded_body({.body = replay.body, .headers = {*coding}}, max_decoded_replay_bytes);
    if (!decoded) return;
    replay.body = *std::move(decoded);
    for (const char* name : {"Content-Encoding", "Content-Digest", "Repr-Digest", "Digest", "Content-MD5"})
        std::erase_if(replay.headers, [&](const Header& header) { return http::same_name(header.name, name); });
}

std::size_t max_replayed_bytes(const Response& replay) {
    // A gzip stream ends with the size of its content, in little-endian order.
    constexpr std::size_t size_bytes = 4;
    const std::string_view body = replay.body;
    const Header* coding = http::find_header(replay.headers, "Content-Encoding");
    if (coding == nullptr || !base::equal_ignoring_case(coding->value, "gzip") || body.size() < size_bytes)
        return body.size();
    std::size_t decoded = 0;
    for (std::size_t i = 1; i <= size_bytes; ++i)
        decoded = decoded << 8 | static_cast<unsigned char>(body[body.size() - i]);
    return std::max(body.size(), std::min(decoded, max_decoded_replay_bytes));
}

std::vector<Header> renamed_headers(const std::vector<Header>& headers, std::string_view from, std::string_view to) {
    std::vector<Header> renamed;
    for (const Header& header : headers)
        if (http::same_name(header.name, from) && http::valid_header(header))
            renamed.push_back({std::string(to), header.value});
    return renamed;
}

Response stored_form(const http::Exchange& exchange, Response response, bool with_cookies) {
    std::vector<Header> cookies;
    if (with_cookies) cookies = renamed_headers(response.headers, "Set-Cookie", http::stored_cookie_header);
    Response kept = exchange.keep(std::move(response));
    kept.headers.insert(kept.headers.end(), cookies.begin(), cookies.end());
    return kept;
}

std::string target_digest(std::string_view target) {
    constexpr std::size_t digits = 16;
    const auto parts = http::parse_target(target);
    return parts ? base::to_hex(base::sha256(parts->path + "\n" + parts->query)).substr(0, digits) : std::string();
}

std::string redirect_digest(const Response& response) {
    if ((response.status != 307 && response.status != 308) || http::stated_outcome(response.headers)) return {};
    const Header* const location = http::find_header(response.headers, "Location");
    return location ? target_digest(location->value) : std::string();
}

}  // namespace nebis::gateway
