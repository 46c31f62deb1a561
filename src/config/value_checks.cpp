// SPDX-License-Identifier: Apache-2.0
#include "config/value_checks.hpp"

#include "base/host_port.hpp"
#include "config/schedule/cron.hpp"
#include "identify/expression/key_expression.hpp"

#include <algorithm>
#include <string>

namespace nebis::config {
namespace {

constexpr bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_alnum(char c) { return is_letter(c) || is_digit(c); }
constexpr bool is_one_of(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }

Complaint plain(std::string_view what, std::string_view hint) { return {std::string(what), std::string(hint)}; }

}  // namespace

std::optional<Complaint> check_not_blank(std::string_view text) {
    if (std::ranges::any_of(text, [](char c) { return c != ' ' && c != '\t' && c != '\n' && c != '\r'; }))
        return std::nullopt;
    return plain("is blank", "remove the key to use the default");
}

std::optional<Complaint> check_key_expression(std::string_view text) {
    if (auto blank = check_not_blank(text)) return blank;
    identify::ParseError error;
    if (identify::KeyExpression::parse(text, error)) return std::nullopt;
    return Complaint{"is not a valid key expression: " + error.message, error.hint, error.offset};
}

// Table names are inserted into SQL text, so only plain identifiers are allowed.
std::optional<Complaint> check_table_name(std::string_view text) {
    const bool good = !text.empty() && (is_letter(text[0]) || text[0] == '_') &&
                      std::ranges::all_of(text, [](char c) { return is_alnum(c) || c == '_'; });
    if (good) return std::nullopt;
    return plain("is not a valid table name", "use ASCII letters, digits and _, not beginning with a digit");
}

std::optional<Complaint> check_shard(std::string_view text) {
    const auto slash = text.find('/');
    if (slash == std::string_view::npos) return check_table_name(text);
    if (auto wrong = check_plain_name(text.substr(0, slash))) return wrong;
    return check_table_name(text.substr(slash + 1));
}

std::optional<Complaint> check_operation_name(std::string_view text) {
    const bool good = !text.empty() && text.size() <= 64 &&
                      std::ranges::all_of(text, [](char c) { return is_alnum(c) || is_one_of(c, "._:/{} -"); });
    if (good) return std::nullopt;
    return plain("is not a valid operation name", "use 1 to 64 ASCII letters, digits, spaces and . _ : / { } -");
}

std::optional<Complaint> check_plain_name(std::string_view text) {
    if (!text.empty() && std::ranges::all_of(text, [](char c) { return is_alnum(c) || is_one_of(c, "._-"); }))
        return std::nullopt;
    return plain("is not a valid name", "use ASCII letters, digits, . _ and -");
}

std::optional<Complaint> check_service_name(std::string_view text) {
    if (text == unnamed_service) return plain("is reserved for `previous-service`", "choose another name");
    return check_plain_name(text);
}

std::optional<Complaint> check_digest_start(std::string_view text) {
    constexpr std::size_t telling = 16;  // the number of digits that the error for a changed rule shows
    if (text.size() >= telling &&
        std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }))
        return std::nullopt;
    return plain(
        "is not a key rule digest",
        "copy the digest of this instance's rule, 16 or more hex digits, from the error about the changed rule");
}

std::optional<Complaint> check_header_name(std::string_view text) {
    if (!text.empty() &&
        std::ranges::all_of(text, [](char c) { return is_alnum(c) || is_one_of(c, "!#$%&'*+-.^_`|~"); }))
        return std::nullopt;
    return plain("is not a valid header name", "write only the name, such as Idempotency-Key");
}

std::optional<Complaint> check_json_pointer(std::string_view text) {
    if (text.empty() || text[0] != '/') {
        return Complaint{"is not a JSON pointer",
                         "begin with a slash: /" + std::string(text.substr(text.starts_with("#") ? 1 : 0))};
    }
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '~' && (i + 1 == text.size() || !is_one_of(text[i + 1], "01"))) {
            return plain("is not a JSON pointer", "write ~0 for ~ and ~1 for / inside a name");
        }
    }
    return std::nullopt;
}

std::optional<Complaint> check_header_or_pointer(std::string_view text) {
    return text.starts_with("/") ? check_json_pointer(text) : check_header_name(text);
}

std::optional<Complaint> check_exception_type(std::string_view text) {
    if (!text.empty() && !text.starts_with(".") && !text.ends_with(".") && std::ranges::count(text, '.') > 0 &&
        std::ranges::all_of(text, [](char c) { return is_alnum(c) || is_one_of(c, "._$"); })) {
        return plain("looks like the name of a Java class", "write the C++ type, such as std::invalid_argument");
    }
    const bool good = !text.empty() && (is_letter(text[0]) || text[0] == '_' || text[0] == '(') &&
                      !text.ends_with(":") &&
                      std::ranges::all_of(text, [](char c) { return is_alnum(c) || is_one_of(c, "_:<>,*&()[] "); });
    if (good) return std::nullopt;
    return plain("is not a C++ type name", "write the type with its namespace, such as std::invalid_argument");
}

std::optional<Complaint> check_listen(std::string_view text) {
    auto complaint = plain("is not an address and port", "write address:port, such as 127.0.0.1:8080 or [::1]:8080");
    const auto parts = base::split_host_port(text);
    if (!parts.port || parts.host.empty()) return complaint;
    if (!parts.bracketed &&
        std::ranges::any_of(parts.host, [](char c) { return !is_alnum(c) && !is_one_of(c, ".-_"); }))
        return complaint;
    return std::nullopt;
}

std::optional<Complaint> check_url(std::string_view text) {
    const bool scheme = text.starts_with("https://") || text.starts_with("http://");
    const bool clean =
        std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7f && !is_one_of(c, "<>\"\\^`{|}"); });
    if (scheme && clean && text.size() > text.find("//") + 2) return std::nullopt;
    return plain("is not a valid URL", "write https://… with special characters percent-encoded");
}

std::optional<Complaint> check_time_zone(std::string_view text) {
    if (TimeZone::parse(text)) return std::nullopt;
    return Complaint{
        "is not local, UTC or an offset from UTC",
        R"(write an offset as "+08:00"; for a named zone, write local and set the variable TZ to its name)"};
}

std::optional<Complaint> check_cron(std::string_view text) {
    auto cron = Cron::parse(text);
    if (cron) return std::nullopt;
    return Complaint{"is not a valid schedule: " + cron.error().message(), cron.error().hint()};
}

std::optional<Complaint> check_key_prefix(std::string_view text) {
    // Braces would change the Redis Cluster hash tag. Spaces and control bytes would make keys hard to type.
    if (std::ranges::all_of(text, [](char c) { return is_alnum(c) || is_one_of(c, "._:-/"); })) return std::nullopt;
    return plain("is not a valid key prefix", "use ASCII letters, digits, . _ : - and /, such as \"prod:\"");
}

}  // namespace nebis::config
