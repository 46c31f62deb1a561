// SPDX-License-Identifier: Apache-2.0
// The gateway's parsers of request and response heads. What it forwards must mean what it read.
#include "base/ascii.hpp"
#include "claim.hpp"
#include "net/head.hpp"

#include <algorithm>
#include <cstdint>
#include <tuple>

using namespace nebis;
using namespace nebis::gateway;

namespace {

/// The length of the request head if the bytes arrive `step` at a time; 0 if it is incomplete or refused.
std::size_t scanned_length(std::string_view bytes, std::size_t step) {
    http::HeadScanner scanner({1 << 16, 1000, 1 << 16});
    for (std::size_t have = 0; have < bytes.size();) {
        have += step;
        const auto found = scanner.scan(bytes.substr(0, have));
        if (const auto* length = std::get_if<std::size_t>(&found)) return *length;
        if (std::holds_alternative<Fault>(found)) break;
    }
    return 0;
}

bool breaks_line(std::string_view text) { return text.find_first_of({"\r\n\0", 3}) != std::string_view::npos; }

std::string version_of(const Head& head) { return head.version == 11 ? "HTTP/1.1" : "HTTP/1.0"; }

std::string with_fields(std::string text, const Head& head) {
    for (const auto& [name, value] : head.fields) {
        claim(is_token(name) && !breaks_line(value), "a field is one line");
        for (const auto own : {"Content-Length", "Transfer-Encoding", "Connection", "Upgrade", "Keep-Alive", "TE"})
            claim(!base::equal_ignoring_case(name, own), "framing and hop-by-hop fields are not forwarded");
        append_field(text, name, value);
    }
    if (head.content_length) append_field(text, "Content-Length", std::to_string(*head.content_length));
    if (head.framing == Framing::chunked) append_field(text, "Transfer-Encoding", "chunked");
    return text + "\r\n";
}

bool same_meaning(const Head& a, const Head& b) {
    const auto facts = [](const Head& h) {
        return std::tie(h.method, h.target, h.path, h.query, h.host, h.status, h.reason, h.framing, h.content_length);
    };
    const auto field = [](const Field& one) { return std::pair(one.name, one.value); };
    return facts(a) == facts(b) && std::ranges::equal(a.fields, b.fields, {}, field, field);
}

void as_request(std::string_view bytes) {
    const auto length = scanned_length(bytes, bytes.size());
    for (const std::size_t step : {1, 7})
        claim(scanned_length(bytes, step) == length, "a head ends at the same place however it is sliced");
    static Head head;  // reused, as on a connection
    if (length == 0 || parse_request(bytes.substr(0, length), head)) return;
    claim(head.framing != Framing::until_close, "a request's body has an end");
    claim((head.framing == Framing::length) == head.content_length.has_value(), "a request has one framing");
    claim(head.path.starts_with('/') || head.target == "*", "a path begins with a slash");

    std::string text = std::string(head.method) + " " + std::string(head.target) + " " + version_of(head) + "\r\n";
    append_field(text, "Host", head.host);
    text = with_fields(text, head);
    Head again;
    claim(scanned_length(text, text.size()) == text.size(), "a forwarded request is one head");
    claim(!parse_request(text, again) && same_meaning(head, again), "a forwarded request parses alike");
}

void as_response(std::string_view bytes, std::string_view method) {
    const auto length = response_head_length(bytes);
    if (length == 0) return;
    claim(response_head_length(bytes.substr(0, length)) == length &&
              response_head_length(bytes.substr(0, length - 1)) == 0,
          "a response head ends at its first empty line");
    static Head head;
    if (parse_response(bytes.substr(0, length), method, head)) return;
    if (method == "HEAD" || head.status < 200 || head.status == 204 || head.status == 304)
        claim(head.framing == Framing::none, "these responses have no body");
    claim(!breaks_line(head.reason), "the reason is one line");

    const auto text = with_fields(
        version_of(head) + " " + std::to_string(head.status) + " " + std::string(head.reason) + "\r\n", head);
    Head again;
    claim(response_head_length(text) == text.size(), "a forwarded response is one head");
    claim(!parse_response(text, method, again) && same_meaning(head, again), "a forwarded response parses alike");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    as_request(bytes);
    as_response(bytes, "GET");
    as_response(bytes, "HEAD");
    return 0;
}
