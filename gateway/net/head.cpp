// SPDX-License-Identifier: Apache-2.0
#include "net/head.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "net/framing.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway {
namespace {

using base::equal_ignoring_case;

constexpr std::size_t kept_head_bytes = 2048, kept_fields = 32, most_response_fields = 1024;

constexpr auto token_characters = [] {
    std::array<bool, 256> table{};
    for (int c = 0; c < 128; ++c)
        table[c] = base::is_alpha(static_cast<char>(c)) || base::is_digit(static_cast<char>(c));
    for (const char c : std::string_view("!#$%&'*+-.^_`|~")) table[static_cast<unsigned char>(c)] = true;
    return table;
}();

Fault malformed(const char* detail) { return {"bad-request", detail}; }

bool has_control_character(std::string_view text) noexcept {
    return !base::is_printable(text) &&
           std::ranges::any_of(text, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

std::string_view without_blanks(std::string_view text) noexcept {
    while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
    while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
    return text;
}

std::string_view next_line(std::string_view& rest) noexcept {
    std::string_view line = base::next_piece(rest, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

std::optional<Field> parse_field(std::string_view line) noexcept {
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    const Field field{line.substr(0, colon), without_blanks(line.substr(colon + 1))};
    return is_token(field.name) && !has_control_character(field.value) ? std::optional(field) : std::nullopt;
}

/// Sorts the fields of one head into its members.
class FieldReader {
public:
    FieldReader(Head& head, bool is_request)
        : head_(head), is_request_(is_request), framing_(head.version, is_request) {}

    std::optional<Fault> read(std::string_view lines) {
        for (auto line = next_line(lines); !line.empty(); line = next_line(lines)) {
            const auto field = parse_field(line);
            if (!field) return malformed("a header has an invalid name or a control character");
            if (auto fault = take(*field)) return fault;
            if (head_.fields.size() + named_.size() > most_response_fields)
                return malformed("there are too many headers");
        }
        for (const std::string_view name : named_) {
            if (equal_ignoring_case(name, "Content-Length") || equal_ignoring_case(name, "Host") ||
                (is_request_ && equal_ignoring_case(name, "Transfer-Encoding")))
                return malformed("Connection names a header that the message depends on");
            std::erase_if(head_.fields, [&](const Field& field) { return equal_ignoring_case(field.name, name); });
        }
        if (auto fault = framing_.check()) return fault;
        head_.host = framing_.host.value_or(std::string_view());
        head_.content_length = framing_.content_length;
        head_.framing = framing_.chunked ? Framing::chunked : head_.content_length ? Framing::length : Framing::none;
        head_.keep_alive = !close_ && (head_.version == 11 || keep_alive_);
        if (!upgrade_ || head_.version == 10) head_.upgrade = {};
        return std::nullopt;
    }

private:
    std::optional<Fault> take(const Field& field) {
        const auto is = [&](std::string_view name) { return equal_ignoring_case(field.name, name); };
        if (framing_.reads(field.name)) return framing_.take(field.name, field.value);
        if (is("Connection")) {
            read_connection(field.value);
        } else if (is("Upgrade")) {
            head_.upgrade = field.value;
        } else if (is("Keep-Alive")) {
            read_keep_alive(field.value);
        } else if (!is("TE") && !is("Proxy-Connection") && !is("HTTP2-Settings")) {
            // Some servers would read these as the real framing headers.
            if (is_request_ &&
                (is_spelling_of(field.name, "Content-Length") || is_spelling_of(field.name, "Transfer-Encoding")))
                return malformed("a header imitates Content-Length or Transfer-Encoding");
            if (is("Expect") && head_.version == 11)
                head_.expects_continue = equal_ignoring_case(field.value, "100-continue");
            head_.fields.push_back(field);
        }
        return std::nullopt;
    }

    void read_connection(std::string_view options) {
        while (!options.empty()) {
            const auto option = without_blanks(base::next_piece(options, ','));
            if (equal_ignoring_case(option, "close"))
                close_ = true;
            else if (equal_ignoring_case(option, "keep-alive"))
                keep_alive_ = true;
            else if (equal_ignoring_case(option, "upgrade"))
                upgrade_ = true;
            else if (!option.empty())
                named_.push_back(option);
        }
    }

    void read_keep_alive(std::string_view parameters) {
        while (!parameters.empty()) {
            auto parameter = without_blanks(base::next_piece(parameters, ','));
            if (!equal_ignoring_case(base::next_piece(parameter, '='), "timeout")) continue;
            if (const auto seconds = base::parse_number<std::uint16_t>(parameter))
                head_.keep_alive_timeout.emplace(*seconds);
        }
    }

    Head& head_;
    const bool is_request_;
    http::FramingFields framing_;
    std::vector<std::string_view> named_;
    bool close_ = false, keep_alive_ = false, upgrade_ = false;
};

std::optional<Fault> read_version(std::string_view text, Head& head) {
    if (text.size() != 8 || !text.starts_with("HTTP/") || !base::is_digit(text[5]) || text[6] != '.' ||
        !base::is_digit(text[7]))
        return malformed("the first line has no valid HTTP version");
    if (text != "HTTP/1.1" && text != "HTTP/1.0") return Fault{"version-not-supported", {}};
    head.version = text.back() == '1' ? 11 : 10;
    return std::nullopt;
}

std::optional<Fault> read_target(Head& head) {
    std::string_view rest = head.target;
    if (std::ranges::any_of(rest, [](unsigned char c) { return c <= ' ' || c == 0x7f || c == '#'; }))
        return malformed("the request target has a character that must be escaped");
    if (!rest.starts_with('/') && !(rest == "*" && head.method == "OPTIONS")) {
        const auto scheme = base::next_piece(rest, ':');
        if (!rest.starts_with("//") || !(equal_ignoring_case(scheme, "http") || equal_ignoring_case(scheme, "https")))
            return malformed("the request target is neither a path nor an absolute URL");
        const auto authority = rest.substr(2, rest.find_first_of("/?", 2) - 2);
        if (authority.empty() || (!head.host.empty() && !equal_ignoring_case(authority, head.host)))
            return malformed("the request target and the Host header name different hosts");
        if (!http::valid_authority(authority)) return malformed("the request target has no valid host and port");
        head.host = authority;
        rest.remove_prefix(2 + authority.size());
    }
    head.path = base::next_piece(rest, '?');
    head.query = rest;
    if (head.path.empty()) head.path = "/";
    return std::nullopt;
}

}  // namespace

const Field* Head::find(std::string_view name) const noexcept {
    const auto found =
        std::ranges::find_if(fields, [&](const Field& field) { return equal_ignoring_case(field.name, name); });
    return found == fields.end() ? nullptr : &*found;
}

std::string_view Head::value(std::string_view name) const noexcept {
    const Field* field = find(name);
    return field ? field->value : std::string_view();
}

void Head::clear() noexcept {
    if (text.capacity() > kept_head_bytes) std::string().swap(text);
    if (fields.capacity() > kept_fields) std::vector<Field>().swap(fields);
    fields.clear();
    method = target = path = query = host = reason = upgrade = {};
    status = 0;
    version = 11;
    framing = Framing::none;
    content_length.reset();
    keep_alive_timeout.reset();
    keep_alive = expects_continue = false;
}

std::optional<Fault> parse_request(std::string_view bytes, Head& head) {
    head.clear();
    std::string_view rest = head.text.assign(bytes), line = next_line(rest);
    const auto method = base::next_piece(line, ' ');
    if (!is_token(method)) return malformed("the request line has no valid method");
    head.method = method;
    head.target = base::next_piece(line, ' ');
    if (auto fault = read_version(line, head)) return fault;
    if (head.method == "CONNECT") return Fault{"not-implemented", "CONNECT is not supported"};
    if (auto fault = FieldReader(head, true).read(rest)) return fault;
    return read_target(head);
}

std::size_t response_head_length(std::string_view bytes) noexcept {
    for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n', end + 1)) {
        const auto rest = bytes.substr(end + 1);
        if (rest.starts_with("\r\n")) return end + 3;
        if (rest.starts_with('\n')) return end + 2;
    }
    return 0;
}

std::optional<Fault> parse_response(std::string_view bytes, std::string_view method, Head& head) {
    head.clear();
    std::string_view rest = head.text.assign(bytes), line = next_line(rest);
    if (auto fault = read_version(base::next_piece(line, ' '), head)) return fault;
    const auto digits = base::next_piece(line, ' ');
    head.status = base::parse_number<int>(digits).value_or(0);
    if (digits.size() != 3 || head.status < 100 || has_control_character(line))
        return malformed("the status line is invalid");
    head.reason = line;
    if (auto fault = FieldReader(head, false).read(rest)) return fault;
    if (head.status < 200 || !http::has_body(head.status, method))
        head.framing = Framing::none;
    else if (head.framing == Framing::none)
        head.framing = Framing::until_close;
    return std::nullopt;
}

std::vector<Field> parse_trailer(std::string_view lines) {
    std::vector<Field> fields;
    while (!lines.empty())
        if (const auto field = parse_field(next_line(lines))) fields.push_back(*field);
    return fields;
}

bool is_spelling_of(std::string_view name, std::string_view reference) noexcept {
    const auto folded = [](char c) { return c == '_' || c == '.' ? '-' : base::lower(c); };
    return name.size() == reference.size() && std::ranges::equal(name, reference, {}, folded, folded);
}

bool is_token(std::string_view text) noexcept {
    return !text.empty() && std::ranges::all_of(text, [](unsigned char c) { return token_characters[c]; });
}

}  // namespace nebis::gateway
