// SPDX-License-Identifier: Apache-2.0
#include "payload/privacy/secrets.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/rules/secret_names.hpp"
#include "identify/body/content_encoding.hpp"
#include "payload/step_journal.hpp"

#include <algorithm>
#include <array>

namespace nebis::payload {
namespace {

using base::secret_names;

constexpr std::size_t longest_secret_name = 24;
constexpr std::size_t most_inflated_bytes = std::size_t{16} * 1024 * 1024;
/// With a digest of the whole body, the stored rest of it would let a reader try passwords.
constexpr std::string_view body_digests[] = {"ETag", "Content-MD5", "Digest", "Content-Digest", "Repr-Digest"};
constexpr std::string_view json_blanks = " \t\r\n";
/// The Spring starter's mark on a value that it has stored by its fields. Its maps are lists of keys and values.
constexpr std::string_view java_fields_mark = "fields:";
/// It stores each field of an exception in such a header, as JSON in base64.
constexpr std::string_view java_field_header = "Nebis-Field-";

bool is_name_character(char c) noexcept {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
}

bool is_secret_name(std::string_view name) noexcept {
    std::array<char, longest_secret_name> letters{};
    std::size_t size = 0;
    if (name.size() > letters.size()) return false;
    for (const char c : name)
        if (c != '_' && c != '-') letters[size++] = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    const std::string_view plain(letters.data(), size);
    if (size < 3) return false;
    for (auto at = secret_names.find(plain); at != std::string_view::npos; at = secret_names.find(plain, at + 1))
        if ((at == 0 || secret_names[at - 1] == ',') &&
            (at + size == secret_names.size() || secret_names[at + size] == ','))
            return true;
    return false;
}

/// Reads `"name": "value"` at a quote, and returns the value if the name is that of a secret. In JSON that is itself
/// inside a JSON string, each of these quotes follows a backslash.
std::string_view secret_member_at(std::string_view text, std::size_t at, bool maps_are_lists) noexcept {
    const std::string_view quote = at > 0 && text[at - 1] == '\\' ? "\\\"" : "\"";
    std::string_view rest = text.substr(at + 1);
    const auto take = [&](std::string_view expected) {
        rest.remove_prefix(std::min(rest.find_first_not_of(json_blanks), rest.size()));
        if (!rest.starts_with(expected)) return false;
        rest.remove_prefix(expected.size());
        return true;
    };
    std::size_t size = 0;
    while (size < rest.size() && size <= longest_secret_name && is_name_character(rest[size])) ++size;
    const std::string_view name = rest.substr(0, size);
    rest.remove_prefix(size);
    if (size == 0 || !rest.starts_with(quote) || !take(quote)) return {};
    if (!(take(":") || (maps_are_lists && take(","))) || !take(quote) || !is_secret_name(name)) return {};
    std::size_t end = 0;
    while (end < rest.size() && rest[end] != '"' && !rest.substr(end).starts_with(quote)) {
        const bool escapes_twice = quote.size() > 1 && rest.substr(end).starts_with("\\\\\\");
        end += escapes_twice ? 4U : rest[end] == '\\' ? 2U : 1U;
    }
    return rest.substr(0, end);
}

/// Calls `found` with each secret, which is a part of `text`. Nothing is parsed, so no depth or size is too much.
template <class Found>
void for_each_secret(std::string_view text, const Found& found) {
    const auto report = [&](std::string_view value) {
        if (value.find_first_not_of('*') != std::string_view::npos) found(value);
    };
    std::size_t at = text.find('"');
    if (at == std::string_view::npos && text.find(' ') == std::string_view::npos) {
        while (!text.empty()) {
            std::string_view field = base::next_piece(text, '&');
            if (is_secret_name(base::next_piece(field, '='))) report(field);
        }
        return;
    }
    const bool maps_are_lists = text.find(java_fields_mark) < at;
    for (; at != std::string_view::npos; at = text.find('"', at + 1))
        report(secret_member_at(text, at, maps_are_lists));
}

bool has_secret(std::string_view text) {
    bool has = false;
    for_each_secret(text, [&](std::string_view) { has = true; });
    return has;
}

bool is_secret_java_field(const Header& header) {
    if (!header.name.starts_with(java_field_header)) return false;
    std::string json;
    if (!base::from_base64(header.value.substr(0, header.value.find('=')), json)) return false;
    const bool is_text = json.ends_with('"') && !json.ends_with("\"\"");
    return (is_text && is_secret_name(std::string_view(header.name).substr(java_field_header.size()))) ||
           has_secret(json);
}

/// A page or a script may have such a name as a label.
bool is_page(const Response& response, std::string_view body) {
    const auto first = body.find_first_not_of(json_blanks);
    if (first == std::string_view::npos || body[first] == '{' || body[first] == '[') return false;
    return std::ranges::any_of(response.headers, [](const Header& header) {
        return base::equal_ignoring_case(header.name, "Content-Type") &&
               (header.value.find("html") != std::string::npos || header.value.find("script") != std::string::npos);
    });
}

}  // namespace

bool mask_secrets(std::string& text) {
    bool masked = false;
    for_each_secret(text, [&](std::string_view secret) {
        std::fill_n(text.begin() + (secret.data() - text.data()), secret.size(), '*');
        masked = true;
    });
    return masked;
}

std::optional<Response> without_secrets(const Response& response) {
    if (response.tombstone) return std::nullopt;
    std::optional<std::string> inflated;
    if (response.body.starts_with("\x1f\x8b")) inflated = identify::gunzipped(response.body, most_inflated_bytes);
    const std::string_view body = inflated ? *inflated : response.body;
    const bool in_body = !is_page(response, body) && has_secret(body);
    if (!in_body && std::ranges::none_of(response.headers, is_secret_java_field)) return std::nullopt;
    if (in_body && returned_by(response) == protocol::Returned::success) return Response{response.status, {}, {}, true};
    Response masked = response;
    std::erase_if(masked.headers, is_secret_java_field);
    if (!in_body) return masked;
    for (const std::string_view name : body_digests)
        std::erase_if(masked.headers,
                      [name](const Header& header) { return base::equal_ignoring_case(header.name, name); });
    if (inflated) {
        masked.body = *std::move(inflated);
        std::erase_if(masked.headers, [](const Header& header) {
            return base::equal_ignoring_case(header.name, "Content-Encoding") ||
                   base::equal_ignoring_case(header.name, "Content-Length");
        });
    }
    mask_secrets(masked.body);
    return masked;
}

}  // namespace nebis::payload
