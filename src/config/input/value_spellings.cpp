// SPDX-License-Identifier: Apache-2.0
#include "config/input/value_spellings.hpp"

#include "base/ascii.hpp"
#include "config/key_names.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace nebis::config {
namespace {

struct Unit {
    std::string_view name;
    std::int64_t factor;
};

constexpr std::int64_t millis_per_hour = 3'600'000;
constexpr std::int64_t millis_per_day = 24 * millis_per_hour;
constexpr std::array time_units{
    Unit{"ms", 1},       Unit{"s", 1'000},           Unit{"sec", 1'000},        Unit{"m", 60'000},
    Unit{"min", 60'000}, Unit{"h", millis_per_hour}, Unit{"d", millis_per_day}, Unit{"w", 7 * millis_per_day}};
// KB, MB and GB are powers of 1024, as in Spring and nginx.
constexpr std::array size_units{Unit{"b", 1},         Unit{"kb", 1 << 10}, Unit{"kib", 1 << 10}, Unit{"mb", 1 << 20},
                                Unit{"mib", 1 << 20}, Unit{"gb", 1 << 30}, Unit{"gib", 1 << 30}};

/// Removes the leading characters of `text` that are in `set`, and returns them.
std::string_view take_span(std::string_view& text, std::string_view set) {
    const auto taken = text.substr(0, text.find_first_not_of(set));
    text.remove_prefix(taken.size());
    return taken;
}

/// The sum of terms such as "1h30m" or "1.5 s", if it is a whole number.
std::optional<std::int64_t> quantity(std::string_view text, std::span<const Unit> units) {
    constexpr std::string_view decimal = "0123456789";
    constexpr std::size_t max_length = 40;
    constexpr std::size_t max_digits = 9;  // with the largest factor and the most terms, the sum fits 63 bits
    if (text.empty() || text.size() > max_length) return std::nullopt;
    std::int64_t total = 0;
    while (!text.empty()) {
        std::string digits(take_span(text, decimal));
        std::int64_t divisor = 1;
        if (!digits.empty() && text.starts_with('.')) {
            text.remove_prefix(1);
            const auto fraction = take_span(text, decimal);
            if (fraction.empty() || fraction.size() > 2) return std::nullopt;  // "1.000s" may mean a thousand
            digits += fraction;
            divisor = fraction.size() == 1 ? 10 : 100;
        }
        if (digits.empty() || digits.size() > max_digits) return std::nullopt;
        take_span(text, " ");
        const auto unit = std::ranges::find(units, take_span(text, "abcdefghijklmnopqrstuvwxyz"), &Unit::name);
        if (unit == units.end()) return std::nullopt;
        const std::int64_t scaled = std::stoll(digits) * unit->factor;
        if (scaled % divisor != 0) return std::nullopt;
        total += scaled / divisor;
        take_span(text, " ");
    }
    return total;
}

/// "pt1h30m" (ISO 8601) becomes "1h30m". An "m" before the "t" means months, which have no fixed length.
std::string without_iso_marks(std::string text) {
    if (!text.starts_with('p')) return text;
    const auto time = text.find('t');
    if (text.find('m') < time) return text;
    if (time != std::string::npos) text.erase(time, 1);
    return text.substr(1);
}

std::optional<std::int64_t> duration_in(std::int64_t unit_millis, const std::string& text) {
    const auto duration = parse_duration(without_iso_marks(text));
    if (!duration || duration->count() % unit_millis != 0) return std::nullopt;
    return duration->count() / unit_millis;
}

constexpr auto known_exceptions = std::to_array<std::string_view>({"std::exception",
                                                                   "std::bad_alloc",
                                                                   "std::bad_any_cast",
                                                                   "std::bad_array_new_length",
                                                                   "std::bad_cast",
                                                                   "std::bad_exception",
                                                                   "std::bad_function_call",
                                                                   "std::bad_optional_access",
                                                                   "std::bad_typeid",
                                                                   "std::bad_variant_access",
                                                                   "std::bad_weak_ptr",
                                                                   "std::domain_error",
                                                                   "std::filesystem::filesystem_error",
                                                                   "std::format_error",
                                                                   "std::future_error",
                                                                   "std::invalid_argument",
                                                                   "std::ios_base::failure",
                                                                   "std::length_error",
                                                                   "std::logic_error",
                                                                   "std::nested_exception",
                                                                   "std::out_of_range",
                                                                   "std::overflow_error",
                                                                   "std::range_error",
                                                                   "std::regex_error",
                                                                   "std::runtime_error",
                                                                   "std::system_error",
                                                                   "std::underflow_error",
                                                                   "boost::exception",
                                                                   "boost::bad_lexical_cast",
                                                                   "boost::system::system_error",
                                                                   "nebis::IdempotentException",
                                                                   "nebis::NotExecuted",
                                                                   "nebis::OutcomeUnknown",
                                                                   "nebis::Rejected",
                                                                   "nebis::RepeatSubmitException"});

}  // namespace

std::string lower_case(std::string_view text) {
    std::string out(text);
    for (char& c : out)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return out;
}

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
    return quantity(text, time_units).transform([](std::int64_t millis) { return std::chrono::milliseconds(millis); });
}

std::string standard_spelling(const Row& row, std::string_view text) {
    std::string word = lower_case(text);
    std::optional<std::int64_t> number;
    if (row.kind == Kind::flag) {
        if (word == "true" || word == "yes" || word == "on") return "true";
        if (word == "false" || word == "no" || word == "off") return "false";
    } else if (row.kind == Kind::choice) {
        std::ranges::replace(word, '_', '-');
        const bool exact = std::ranges::find(row.choices, text) != row.choices.end();
        if (!exact && std::ranges::find(row.choices, word) != row.choices.end()) return word;
    } else if (row.kind == Kind::bytes) {
        number = quantity(word, size_units);
    } else if (row.kind == Kind::hours) {
        number = duration_in(millis_per_hour, word);
    } else if (row.kind == Kind::millis || row.kind == Kind::count) {
        // All numeric keys of drivers have the kind `count`, so the unit comes from the key's name.
        if (row.path.ends_with("-millis")) number = duration_in(1, word);
        if (row.path.ends_with("-days")) number = duration_in(millis_per_day, word);
    }
    return number ? std::to_string(*number) : std::string(text);
}

std::optional<Complaint> check_exception_spelling(std::string_view name) {
    constexpr std::size_t longest_name = 128;
    if (name.size() > longest_name || std::ranges::find(known_exceptions, name) != known_exceptions.end())
        return std::nullopt;
    // In the namespace of an application, a similar name is more likely a type of its own than a typo.
    const std::size_t allowed = name.starts_with("std::") ? 3 : name.starts_with("nebis::") ? 2 : 1;
    const std::string lowered = lower_case(name.substr(name.starts_with("::") ? 2 : 0));
    std::string_view best;
    std::size_t fewest = allowed + 1;
    for (const auto known : known_exceptions) {
        const bool namespace_missing = known.ends_with("::" + std::string(name));
        const std::size_t edits = namespace_missing ? 0 : edit_distance(lowered, lower_case(known));
        if (edits >= fewest) continue;
        best = known;
        fewest = edits;
    }
    if (best.empty()) return std::nullopt;
    return Complaint{"'" + std::string(name) + "' is not a known exception type, so it may never match",
                     "did you mean '" + std::string(best) + "'?"};
}

}  // namespace nebis::config
