// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/message.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The start line and headers of HTTP/1.1 messages (RFC 9112).
namespace nebis::gateway {

using http::Fault;

struct Field {
    std::string_view name, value;
};

enum class Framing : std::uint8_t { none, length, chunked, until_close };

/// A parsed head. The views point into `text`, so it cannot be copied.
struct Head {
    Head() = default;
    Head(const Head&) = delete;
    Head& operator=(const Head&) = delete;

    /// The first field of that name, in any case; null if there is none.
    const Field* find(std::string_view name) const noexcept;
    /// Empty if the field is absent.
    std::string_view value(std::string_view name) const noexcept;
    void clear() noexcept;

    std::string text;
    /// The end-to-end fields. Host, the framing, hop-by-hop fields and those that `Connection` names are left out.
    std::vector<Field> fields;
    std::string_view method, target;
    std::string_view path, query;  ///< parts of `target`, as they were sent
    std::string_view host;         ///< with its port
    std::string_view reason;
    std::string_view upgrade;  ///< the protocols, if `Connection` asks for an upgrade
    int status = 0;
    unsigned version = 11;
    Framing framing = Framing::none;
    std::optional<std::uint64_t> content_length;
    std::optional<std::chrono::seconds> keep_alive_timeout;
    bool keep_alive = false;
    bool expects_continue = false;
};

/// Parses the bytes that `http::HeadScanner` accepted. Refuses everything that two servers could read differently.
std::optional<Fault> parse_request(std::string_view bytes, Head& head);

/// The length of the response head at the start of `bytes`; 0 if it is incomplete. Lines may end in a bare LF.
std::size_t response_head_length(std::string_view bytes) noexcept;
/// `method` is that of the request.
std::optional<Fault> parse_response(std::string_view bytes, std::string_view method, Head& head);

/// Splits the lines of a trailer, and skips those that are no valid field.
std::vector<Field> parse_trailer(std::string_view lines);

/// Whether some servers would treat both names as one: letter case is ignored, and `_` and `.` count as `-`.
bool is_spelling_of(std::string_view name, std::string_view reference) noexcept;
bool is_token(std::string_view text) noexcept;

inline void append_field(std::string& out, std::string_view name, std::string_view value) {
    out.append(name).append(": ", 2).append(value).append("\r\n", 2);
}

}  // namespace nebis::gateway
