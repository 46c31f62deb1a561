// SPDX-License-Identifier: Apache-2.0
#include "headers.hpp"

#include "base/ascii.hpp"
#include "base/credential_headers.hpp"
#include "base/digest.hpp"
#include "base/owner_id.hpp"

#include <algorithm>
#include <array>

namespace nebis::http {

namespace {

// The first ten are needed to read or verify the body. The others identify the resource and its location.
constexpr std::array<std::string_view, 15> always_kept = {
    "Content-Type", "Content-Encoding", "Content-Language", "Content-Range", "Content-Disposition",
    "Vary",         "Content-Digest",   "Repr-Digest",      "Digest",        "Content-MD5",
    "ETag",         "Last-Modified",    "Content-Location", "Location",      "Link"};

constexpr std::array<std::string_view, 11> of_the_hop = {
    "Connection",        "Content-Length", "Date",    "Keep-Alive",     "Proxy-Connection", "TE",
    "Transfer-Encoding", "Trailer",        "Upgrade", "HTTP2-Settings", "Alt-Svc"};

// These are generated for each response.
constexpr std::array<std::string_view, 4> per_response = {"X-Request-Id", "Age", "Idempotency-Status", "Retry-After"};

template <class Names>
bool among(const Names& names, std::string_view name) noexcept {
    return std::any_of(names.begin(), names.end(), [&](const auto& one) { return same_name(one, name); });
}

bool token_character(char c) noexcept {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}

std::vector<std::string_view> listed(const std::vector<Header>& headers) {
    std::vector<std::string_view> names;
    for (const auto& header : headers) {
        if (!same_name(header.name, "Connection")) continue;
        for (const auto name : list_items(header.value)) names.push_back(name);
    }
    return names;
}

/// False for tokens, and for values that are true only at one moment or for one origin.
bool is_safe_to_replay(const Header& header) noexcept {
    constexpr auto prefixes = std::to_array<std::string_view>({"RateLimit", "X-RateLimit", "X-Rate-Limit"});
    constexpr auto suffixes = std::to_array<std::string_view>(
        {"Authorization", "Auth-Token", "Access-Token", "Refresh-Token", "Id-Token", "Session-Token", "Security-Token",
         "Subject-Token", "CSRF-Token", "CSRFToken", "XSRF-Token", "Api-Key", "JWT", "Secret", "Password", "Nonce"});
    constexpr auto names = std::to_array<std::string_view>({"Token", "X-Token", stored_cookie_header});
    const std::string_view name = header.name;
    const auto starts = [&](std::string_view part) { return same_name(name.substr(0, part.size()), part); };
    const auto ends = [&](std::string_view part) {
        return name.size() >= part.size() && same_name(name.substr(name.size() - part.size()), part);
    };
    return may_replay_header(name) && !base::holds_credentials(header) && !among(per_response, name) &&
           !among(names, name) && !is_cors_header(name) && std::ranges::none_of(prefixes, starts) &&
           std::ranges::none_of(suffixes, ends);
}

}  // namespace

bool same_name(std::string_view left, std::string_view right) noexcept {
    return base::equal_ignoring_case(left, right);
}

const Header* find_header(const std::vector<Header>& headers, std::string_view name) noexcept {
    for (const auto& header : headers)
        if (same_name(header.name, name)) return &header;
    return nullptr;
}

std::vector<std::string_view> list_items(std::string_view text) {
    std::vector<std::string_view> items;
    while (!text.empty()) {
        const auto item = base::trim(base::next_piece(text, ','));
        if (!item.empty()) items.push_back(item);
    }
    return items;
}

bool is_cors_header(std::string_view name) noexcept {
    constexpr std::string_view prefix = "Access-Control-";
    return same_name(name.substr(0, prefix.size()), prefix);
}

void remove_reserved_headers(std::vector<Header>& headers, std::string_view replayed_header) {
    std::erase_if(headers, [&](const Header& header) {
        return same_name(header.name, replayed_header) || same_name(header.name, "Idempotency-Replayed") ||
               same_name(header.name, "Idempotency-Status");
    });
}

bool valid_header(const Header& header) noexcept {
    return !header.name.empty() && std::all_of(header.name.begin(), header.name.end(), token_character) &&
           std::none_of(header.value.begin(), header.value.end(), [](char c) {
               const auto byte = static_cast<unsigned char>(c);
               return (byte < 0x20 && byte != '\t') || byte == 0x7F;
           });
}

std::vector<Header> end_to_end(std::vector<Header> headers) {
    const auto leaves = [](const std::vector<std::string_view>& named, const Header& header) {
        return !valid_header(header) || among(of_the_hop, header.name) || among(named, header.name);
    };
    const auto named = listed(headers);
    if (std::none_of(headers.begin(), headers.end(), [&](const Header& header) { return leaves(named, header); }))
        return headers;
    std::vector<Header> left;
    for (const auto& header : headers)
        if (!leaves(named, header)) left.push_back(header);
    return left;
}

bool may_replay_header(std::string_view name) noexcept {
    return !base::is_credential_header(name) && !among(of_the_hop, name);
}

void remove_unlisted_credentials(std::vector<Header>& headers, const std::vector<std::string>& further) noexcept {
    std::erase_if(headers, [&](const Header& header) {
        return base::holds_credentials(header) && !keeps_header(header.name, further);
    });
}

bool keeps_header(std::string_view name, const std::vector<std::string>& further) noexcept {
    if (among(always_kept, name)) return true;
    return among(further, name) && !among(per_response, name) && may_replay_header(name);
}

std::vector<Header> replayed_headers(const std::vector<Header>& headers, const std::vector<std::string>& further) {
    const auto keeps = [&](const Header& header) {
        return same_name(header.name, "Retry-After") || keeps_header(header.name, further) || is_safe_to_replay(header);
    };
    constexpr std::size_t ours = 3;  // room for the headers that Nebis adds
    std::vector<Header> kept;
    kept.reserve(headers.size() + ours);
    for (const auto& header : headers)
        if (keeps(header) && valid_header(header)) kept.push_back(header);
    return kept;
}

std::optional<Certainty> stated_outcome(const std::vector<Header>& headers) noexcept {
    std::optional<Certainty> stated;
    for (const Header& header : headers) {
        if (!same_name(header.name, outcome_header)) continue;
        if (stated) return Certainty::unknown;
        stated = same_name(header.value, "final")          ? Certainty::done
                 : same_name(header.value, "not-executed") ? Certainty::not_executed
                                                           : Certainty::unknown;
    }
    return stated;
}

std::string_view sane_request_id(std::string_view text) noexcept {
    const bool sane = !text.empty() && text.size() <= 128 && std::all_of(text.begin(), text.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view("._:/+=@-").find(c) != std::string_view::npos;
    });
    return sane ? text : std::string_view{};
}

std::string random_request_id() { return base::to_hex(base::new_owner_id().bytes); }

}  // namespace nebis::http
