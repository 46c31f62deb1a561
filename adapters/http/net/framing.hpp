// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "headers.hpp"
#include "message.hpp"

#include <algorithm>
#include <utility>

namespace nebis::http {

/// The rules of RFC 9112 for Host, Content-Length and Transfer-Encoding, for the library's server and the gateway.
/// **Lifetime**: it refers to the value of Host.
class FramingFields {
public:
    FramingFields(unsigned version, bool is_request) noexcept : version_(version), is_request_(is_request) {}

    /// Whether `take` is to get this field.
    bool reads(std::string_view name) const noexcept {
        return (is_request_ && base::equal_ignoring_case(name, "Host")) ||
               base::equal_ignoring_case(name, "Content-Length") ||
               base::equal_ignoring_case(name, "Transfer-Encoding");
    }

    std::optional<Fault> take(std::string_view name, std::string_view value) {
        if (base::equal_ignoring_case(name, "Content-Length")) return take_length(value);
        if (base::equal_ignoring_case(name, "Transfer-Encoding")) return take_coding(value);
        if (host) return invalid("there are two Host headers");
        host = value;
        return std::nullopt;
    }

    /// Call it after the last field.
    std::optional<Fault> check() const {
        if (chunked && content_length) return invalid("both Content-Length and Transfer-Encoding are present");
        if (is_request_ && !host && version_ == 11) return invalid("the Host header is missing");
        if (host && !host->empty() && !valid_authority(*host))
            return invalid("the Host header is not a valid host and port");
        return std::nullopt;
    }

    std::optional<std::string_view> host;
    std::optional<std::uint64_t> content_length;
    bool chunked = false;

private:
    static Fault invalid(const char* detail) { return {"bad-request", detail}; }

    /// A response may repeat its length, because nothing after it could be taken for a request.
    std::optional<Fault> take_length(std::string_view value) {
        constexpr std::size_t max_digits = 18;
        const auto length = base::parse_number<std::uint64_t>(value);
        if (!length || value.size() > max_digits) return invalid("Content-Length is not a number");
        if (content_length && (is_request_ || content_length != length))
            return invalid("there are two Content-Length headers");
        content_length = length;
        return std::nullopt;
    }

    /// Unless `chunked` is the last coding, the end of the body cannot be found.
    std::optional<Fault> take_coding(std::string_view value) {
        if (std::exchange(chunked, true)) return invalid("there are two Transfer-Encoding headers");
        if (version_ == 10) return invalid("HTTP/1.0 does not support Transfer-Encoding");
        const auto is_chunked = [](std::string_view coding) { return base::equal_ignoring_case(coding, "chunked"); };
        if (is_chunked(value)) return std::nullopt;
        const auto codings = list_items(value);
        if (codings.size() < 2 || !is_chunked(codings.back()) || std::ranges::count_if(codings, is_chunked) > 1)
            return invalid("Transfer-Encoding must end with 'chunked' and name it once");
        return Fault{"not-implemented", "the only supported transfer coding is 'chunked'"};
    }

    unsigned version_;
    bool is_request_;
};

}  // namespace nebis::http
