// SPDX-License-Identifier: Apache-2.0
#include "identify/senders/field_marks.hpp"

#include "base/ascii.hpp"
#include "base/credential_headers.hpp"

#include <algorithm>

namespace nebis::identify {
namespace {

constexpr std::size_t max_marks_bytes = 1024, max_marked_name_bytes = 64, mark_digits = 4, max_described_fields = 8;

/// FNV-1a.
std::uint64_t add_to_mark(std::uint64_t hash, std::string_view bytes) noexcept {
    for (const unsigned char byte : bytes) hash = (hash ^ byte) * 0x100000001b3;
    return hash;
}

struct ParsedMark {
    FieldKind kind;
    std::string_view digits, name;

    bool has_name_of(const ParsedMark& other) const { return kind == other.kind && is_spelling_of(name, other.name); }
};

std::vector<ParsedMark> parse_marks(std::string_view text) {
    std::vector<ParsedMark> marks;
    while (!text.empty())
        if (const std::string_view one = base::next_piece(text, ','); one.size() > mark_digits)
            marks.push_back({static_cast<FieldKind>(one[0]), one.substr(1, mark_digits), one.substr(1 + mark_digits)});
    return marks;
}

/// The marks of all fields with this name.
std::string digits_of_name(std::span<const ParsedMark> marks, const ParsedMark& named) {
    std::string digits;
    for (const ParsedMark& mark : marks)
        if (mark.has_name_of(named)) digits += mark.digits;
    return digits;
}

std::string describe_field(const FieldDifference& field) {
    switch (field.kind) {
        case FieldKind::header: return "the header " + field.name;
        case FieldKind::cookie: return field.name.empty() ? "a cookie without a name" : "the cookie " + field.name;
        case FieldKind::query: return "the query parameter " + field.name;
        default: return "the " + field.name;
    }
}

bool may_be_unbound(const FieldDifference& field) {
    const bool is_whole_name = !field.name.empty() && field.name.find('?') == std::string::npos;
    if (!is_whole_name || field.kind == FieldKind::caller) return false;
    // Proxies add headers that are only named like a credential, such as X-Forwarded-Client-Cert.
    const FieldRole role = role_of(field.name);
    if (role == FieldRole::credential && field.kind == FieldKind::header)
        return !base::holds_credentials({field.name, "value"});
    return role != FieldRole::credential && role != FieldRole::account;
}

}  // namespace

FieldMarks::FieldMarks(std::string_view secret) noexcept : seed_(add_to_mark(0xcbf29ce484222325, secret)) {}

void FieldMarks::add(FieldKind kind, std::string_view name, std::string_view value) {
    if (text_.ends_with('+')) return;
    // The multiplication moves a change in the last byte into the top bits.
    const std::uint64_t hash = add_to_mark(seed_, value) * 0x9e3779b97f4a7c15;
    const std::size_t start = text_.size();
    text_ += static_cast<char>(kind);
    for (std::size_t i = 1; i <= mark_digits; ++i) text_ += "0123456789abcdef"[(hash >> (64 - 4 * i)) & 15];
    for (const char c : name.substr(0, max_marked_name_bytes))
        text_ += base::is_alpha(c) || base::is_digit(c) || c == '-' || c == '_' || c == '.' ? c : '?';
    if (name.size() > max_marked_name_bytes) text_ += '?';
    text_ += ',';
    const bool is_repeated = text_.find(std::string_view(text_).substr(start)) < start;
    if (is_repeated)
        text_.resize(start);
    else if (text_.size() > max_marks_bytes)
        text_.replace(start, std::string::npos, "+");
}

void FieldMarks::add(std::span<const BoundField> fields) {
    for (const BoundField& field : fields) {
        const FieldKind kind = field.is_cookie               ? FieldKind::cookie
                               : field.is_in_query           ? FieldKind::query
                               : field.name.starts_with('(') ? FieldKind::caller
                                                             : FieldKind::header;
        add(kind, field.sent_name, field.value);
    }
}

std::vector<FieldDifference> differing_fields(std::string_view stored_marks, std::string_view own_marks) {
    using Change = FieldDifference::Change;
    const std::vector<ParsedMark> stored = parse_marks(stored_marks), own = parse_marks(own_marks);
    std::vector<ParsedMark> seen;
    std::vector<FieldDifference> differences;
    for (const auto* marks : {&own, &stored})
        for (const ParsedMark& mark : *marks) {
            if (!digits_of_name(seen, mark).empty()) continue;
            seen.push_back(mark);
            const std::string before = digits_of_name(stored, mark), now = digits_of_name(own, mark);
            const bool may_be_left_out =
                (before.empty() && stored_marks.ends_with('+')) || (now.empty() && own_marks.ends_with('+'));
            if (before == now || may_be_left_out) continue;
            const Change change = before.empty() ? Change::added : now.empty() ? Change::missing : Change::changed;
            differences.push_back({mark.kind, std::string(mark.name), change});
        }
    return differences;
}

std::string describe_differences(std::span<const FieldDifference> differences) {
    using Change = FieldDifference::Change;
    std::string text;
    for (const FieldDifference& field : differences.first(std::min(differences.size(), max_described_fields))) {
        text.append(text.empty() ? "" : "; ").append(describe_field(field));
        text += field.change == Change::changed ? " differs"
                : field.change == Change::added ? " is new"
                                                : " is missing";
    }
    if (differences.size() > max_described_fields)
        text += "; and " + std::to_string(differences.size() - max_described_fields) + " more";
    return text;
}

std::string hint_for_differences(std::span<const FieldDifference> differences, std::string_view remedy) {
    std::string hint = "if this was a retry, ";
    if (!differences.empty() && differences.size() <= max_described_fields &&
        std::ranges::all_of(differences, may_be_unbound)) {
        std::string names;
        for (const FieldDifference& field : differences) names.append(names.empty() ? "" : ", ").append(field.name);
        hint += "add `http.unbound-names: [" + names + "]`, unless that identifies a user or an account. Or ";
    }
    return hint.append(remedy).append(". See docs/keys.md");
}

}  // namespace nebis::identify
