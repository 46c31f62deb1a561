// SPDX-License-Identifier: Apache-2.0
#include "identify/key_header.hpp"

#include "base/ascii.hpp"

#include <algorithm>

namespace nebis::identify {
namespace {

Error bad_key(std::string why) {
    return Error(ErrorKind::rejected_input, "the idempotency key " + std::move(why)).with_code("key-invalid");
}

/// Trims only spaces and tabs, as RFC 8941 allows no other whitespace around a value.
std::string_view trim_field(std::string_view text) noexcept {
    const auto blank = [](char c) { return c == ' ' || c == '\t'; };
    while (!text.empty() && blank(text.front())) text.remove_prefix(1);
    while (!text.empty() && blank(text.back())) text.remove_suffix(1);
    return text;
}

/// Removes a quoted string from the front of `rest`. Returns false if it is unterminated or has an invalid escape.
bool take_string(std::string_view& rest, std::string& out) {
    for (std::size_t i = 1; i < rest.size(); ++i) {
        char c = rest[i];
        if (c == '"') {
            rest.remove_prefix(i + 1);
            return true;
        }
        if (c == '\\') {
            c = ++i < rest.size() ? rest[i] : '\0';
            if (c != '"' && c != '\\') return false;
        }
        out.push_back(c);
    }
    return false;
}

/// An Integer, Decimal, Token, Byte Sequence, Boolean or Date of RFC 9651, section 3.3.
bool is_unquoted_item(std::string_view text) {
    const auto made_of = [](std::string_view part, std::string_view symbols) {
        return std::ranges::all_of(
            part, [&](char c) { return base::is_alpha(c) || base::is_digit(c) || symbols.find(c) != symbols.npos; });
    };
    const auto digits = [](std::string_view part, std::size_t most) {
        return !part.empty() && part.size() <= most && std::ranges::all_of(part, base::is_digit);
    };
    if (text.starts_with('?')) return text == "?0" || text == "?1";
    if (text.starts_with(':'))
        return text.size() > 1 && text.ends_with(':') && made_of(text.substr(1, text.size() - 2), "+/=");
    if (base::is_alpha(text.front()) || text.front() == '*') return made_of(text, "!#$%&'*+-.^_`|~:/");
    const bool date = text.starts_with('@');
    if (date) text.remove_prefix(1);
    if (text.starts_with('-')) text.remove_prefix(1);
    const std::size_t point = text.find('.');
    if (point == text.npos) return digits(text, 15);
    return !date && digits(text.substr(0, point), 12) && digits(text.substr(point + 1), 3);
}

/// Validates `;key=value` parameters (RFC 8941 §3.1.2). Unless `strict`, an unquoted value is any text up to a
/// delimiter.
bool are_parameters(std::string_view rest, bool strict) {
    while (!rest.empty()) {
        if (rest.front() != ';') return false;
        rest.remove_prefix(1);
        while (rest.starts_with(' ')) rest.remove_prefix(1);
        if (rest.empty() ||
            !((base::is_alpha(rest.front()) && rest.front() == base::lower(rest.front())) || rest.front() == '*'))
            return false;
        const auto in_name = [](char c) {
            return (base::is_alpha(c) && c == base::lower(c)) || base::is_digit(c) ||
                   std::string_view("_-.*").find(c) != std::string_view::npos;
        };
        rest.remove_prefix(
            static_cast<std::size_t>(std::find_if_not(rest.begin(), rest.end(), in_name) - rest.begin()));
        if (!rest.starts_with('=')) continue;
        rest.remove_prefix(1);
        std::string ignored;
        if (rest.starts_with("%\"")) {  // a Display String, which has no backslash escapes
            const std::size_t end = rest.find('"', 2);
            if (end == rest.npos) return false;
            rest.remove_prefix(end + 1);
            continue;
        }
        if (rest.starts_with('"')) {
            if (!take_string(rest, ignored)) return false;
            continue;
        }
        const auto size = std::min(rest.find_first_of("; ,\""), rest.size());
        if (size == 0 || (strict && !is_unquoted_item(rest.substr(0, size)))) return false;
        rest.remove_prefix(size);
    }
    return true;
}

Result<std::string> parse_quoted(std::string_view value, bool strict) {
    std::string key;
    if (!take_string(value, key)) return bad_key("has an unterminated quote or an invalid escape");
    if (value.empty()) return key;
    if (value.front() == ',') return bad_key("is a list; send one key");
    if (!are_parameters(value, strict)) return bad_key("is followed by text that is not a valid parameter");
    return key;
}

Result<std::string> parse_bare(std::string_view value, bool strict) {
    if (strict) return bad_key("is not a quoted string").with_hint("send it in double quotes");
    if (value.find('"') != value.npos) return bad_key("has a quote in the middle");
    if (value.find(',') != value.npos) return bad_key("is a list; send one key");
    return std::string(value);
}

}  // namespace

Result<std::string> parse_key_field(std::string_view value, bool strict, KeyLength length) {
    value = trim_field(value);
    if (value.empty()) return bad_key("is empty");
    if (!base::is_printable(value)) return bad_key("has a character outside printable ASCII");
    auto key = value.front() == '"' ? parse_quoted(value, strict) : parse_bare(value, strict);
    if (!key) return key;
    if (base::trim(*key).empty()) return bad_key("is blank");
    if (key->size() < length.min) return bad_key("has fewer than " + std::to_string(length.min) + " characters");
    if (key->size() > length.max) return bad_key("has more than " + std::to_string(length.max) + " characters");
    return key;
}

}  // namespace nebis::identify
