// SPDX-License-Identifier: Apache-2.0
#include "payload/record_details.hpp"

#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "base/number.hpp"
#include "payload/step_journal.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::payload {
namespace {

constexpr std::size_t max_field_bytes = 256;
constexpr std::string_view escaped_bytes("\\\t\n\0", 4), escape_letters = "\\tn0";

using HashDigits = std::array<char, 16>;

HashDigits digits_of(const RequestHash& hash) noexcept {
    constexpr const char* hex = "0123456789abcdef";
    HashDigits digits{};
    for (std::size_t i = 0; i < digits.size() / 2; ++i) {
        digits[2 * i] = hex[hash.digest[i] >> 4];
        digits[2 * i + 1] = hex[hash.digest[i] & 15];
    }
    return digits;
}

void append_pair(std::string& line, std::string_view name, std::string_view value) {
    line.append(name).push_back('=');
    if (base::is_printable(value) && value.find('\\') == std::string_view::npos) {
        line.append(value);
        return;
    }
    for (const char c : value) {
        if (const std::size_t at = escaped_bytes.find(c); at != std::string_view::npos)
            line.append({'\\', escape_letters[at]});
        else
            line.push_back(c);
    }
}

std::string unescaped_detail(std::string_view text) {
    std::string value;
    for (std::size_t at = text.find('\\'); at != std::string_view::npos && at + 1 < text.size(); at = text.find('\\')) {
        const std::size_t letter = escape_letters.find(text[at + 1]);
        value.append(text.substr(0, at))
            .push_back(letter != std::string_view::npos ? escaped_bytes[letter] : text[at + 1]);
        text.remove_prefix(at + 2);
    }
    return value += text;
}

void read_step_detail(RecordDetails& details, std::string_view name, std::string_view value) {
    if (name == "steps") {
        details.steps = {};
        while (!value.empty()) details.steps.names.emplace_back(base::next_piece(value, ','));
    } else if (name == "resume" || name == "enforced") {
        details.steps.resume_millis = base::parse_number<std::int64_t>(value).value_or(0);
    } else if (name == "keys") {
        details.steps.keys_from_run = value == "run";
    } else if (name == "counts") {
        details.steps.counts_database_steps = value == "database";
    } else if (name == "parts-run") {
        details.steps.run = value;
        details.steps.has_parts = true;
    } else if (name == "journal") {
        details.steps.journal_bytes = base::parse_number<std::size_t>(value);
    } else if (name == "saved") {
        details.steps.saved_bytes = base::parse_number<std::size_t>(value).value_or(0);
    } else if (name == "sender") {
        const std::string header(base::next_piece(value, ':'));
        details.steps.binding.push_back({header, unescaped_detail(value)});
    }
}

void read_standing_detail(StoredStanding& standing, std::string_view name, std::string_view value) {
    if (name == "failed") standing.record_id = value;
    if (name == "effects") standing.count = base::parse_number<std::size_t>(value).value_or(0);
    if (name != "effect") return;
    StoredStanding::Effect& effect = standing.effects.emplace_back();
    effect.step = base::next_piece(value, ':');
    effect.key = base::next_piece(value, ':');
    effect.item = unescaped_detail(value);
}

}  // namespace

bool is_field_name(std::string_view name) noexcept {
    return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, [](char c) {
        return base::is_alpha(c) || base::is_digit(c) || c == '.' || c == '_' || c == '-';
    });
}

void append_detail(std::string& line, std::string_view name, std::string_view value) {
    if (value.empty()) return;
    line.push_back('\t');
    append_pair(line, name, value);
}

void append_field(std::string& line, std::string_view name, std::string_view value) {
    value = base::trim(value);
    if (value.empty()) return;
    line.append("\t.");
    if (value.size() <= max_field_bytes) return append_pair(line, name, value);
    // The ellipsis keeps the shortened value from being equal to a complete one.
    append_pair(line, name, base::valid_text(value, max_field_bytes) + "…");
}

void append_binding(std::string& line, std::span<const Header> binding) {
    for (const Header& header : binding) append_detail(line, "sender", header.name + ":" + header.value);
}

void append_steps(std::string& line, const StoredSteps& steps) {
    std::string names;
    for (const std::string& name : steps.names) names.append(names.empty() ? "" : ",").append(name);
    append_detail(line, "steps", names);
    append_detail(line, steps.has_parts ? "parts-run" : "run", steps.run);
    if (steps.counts_database_steps) append_detail(line, "counts", "database");
    append_detail(line, "enforced", std::to_string(steps.resume_millis));
    if (steps.keys_from_run) append_detail(line, "keys", "run");
    if (steps.journal_bytes) append_detail(line, "journal", std::to_string(*steps.journal_bytes));
    if (steps.saved_bytes > 0) append_detail(line, "saved", std::to_string(steps.saved_bytes));
    append_binding(line, steps.binding);
}

void append_parent(std::string& line, const StoredParent& parent) {
    append_detail(line, "parent", parent.trace_id);
    append_detail(line, "parent-run", parent.run);
    append_detail(line, "item", parent.item);
    append_detail(line, "parent-key", parent.key);
}

void append_standing(std::string& line, const StoredStanding& standing) {
    append_detail(line, "failed", standing.record_id);
    append_detail(line, "effects", std::to_string(standing.count));
    for (const StoredStanding::Effect& effect : standing.effects)
        append_detail(line, "effect", effect.step + ":" + effect.key + ":" + effect.item);
}

std::string start_details() {
    constexpr std::size_t usual_bytes = 160;
    std::string line;
    line.reserve(usual_bytes);
    line.append(details_mark).append(sizeof(HashDigits), '0');
    return line;
}

void bind_details(std::string& line, const RequestHash& hash) noexcept {
    std::ranges::copy(digits_of(hash), line.data() + details_mark.size());
}

bool starts_with_details(std::string_view stored, const RequestHash& hash) noexcept {
    return stored.starts_with(details_mark) &&
           std::ranges::equal(stored.substr(details_mark.size(), sizeof(HashDigits)), digits_of(hash));
}

std::size_t details_size(std::string_view stored, const RequestHash& hash) noexcept {
    const std::size_t end = starts_with_details(stored, hash) ? stored.find('\n') : std::string_view::npos;
    return end == std::string_view::npos ? 0 : end + 1;
}

RecordDetails read_details(const Record& record) {
    RecordDetails details;
    const std::size_t size = details_size(record.request_body, record.request_hash);
    if (size == 0) return details;
    std::string_view line = std::string_view(record.request_body).substr(0, size - 1);
    base::next_piece(line, '\t');
    while (!line.empty()) {
        std::string_view value = base::next_piece(line, '\t');
        const std::string_view name = base::next_piece(value, '=');
        if (name.starts_with('.') && is_field_name(name.substr(1)) && details.fields.size() < max_fields)
            details.fields.push_back({std::string(name.substr(1)), unescaped_detail(value)});
        if (name == "forwarded") {
            const std::string what(base::next_piece(value, ':'));
            details.forwarded.push_back({what, unescaped_detail(value)});
        }
        if (name == "secret") details.caller_is_secret = true;
        if (name == "writes") details.marks_writes = value == "marked";
        for (const auto& [known, member] : {std::pair{"method", &details.method},
                                            {"path", &details.path},
                                            {"id", &details.request_id},
                                            {"tenant", &details.tenant},
                                            {"caller", &details.caller},
                                            {"key", &details.key},
                                            {"marks", &details.marks},
                                            {"provider", &details.provider_key},
                                            {"run", &details.steps.run},
                                            {"parent", &details.parent.trace_id},
                                            {"parent-run", &details.parent.run},
                                            {"parent-key", &details.parent.key},
                                            {"item", &details.parent.item}})
            if (name == known) *member = unescaped_detail(value);
        read_step_detail(details, name, value);
        read_standing_detail(details.standing, name, value);
    }
    return details;
}

std::vector<Header> claimed_binding(const Record& record) { return read_details(record).steps.binding; }

SnapshotParts split_snapshot(const Record& record, const StoredSteps& steps) noexcept {
    std::string_view rest = record.request_body;
    const auto take = [&](std::size_t size) {
        const std::string_view part = rest.substr(0, size);
        rest.remove_prefix(part.size());
        return part;
    };
    return {take(details_size(rest, record.request_hash)), take(steps.journal_bytes.value_or(0)),
            take(steps.saved_bytes), rest};
}

RecordDetails take_details(Record& record) {
    RecordDetails details = read_details(record);
    record.request_body.erase(0, record.request_body.size() - split_snapshot(record, details.steps).body.size());
    if (record.response && !is_final(record.status) && is_journal(*record.response)) record.response.reset();
    return details;
}

}  // namespace nebis::payload
