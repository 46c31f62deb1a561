// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/mentions.hpp"

#include "base/ascii.hpp"
#include "base/input/utf8.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t tail_bytes = sizeof(std::uint64_t);

/// Removes the first character of `text` and returns it folded; empty for blanks and punctuation.
std::string take_folded(std::string_view& text) {
    const std::string_view bytes = text.substr(0, std::max<std::size_t>(1, base::utf8_sequence(text)));
    text.remove_prefix(bytes.size());
    char32_t code = bytes.size() > 1 ? base::code_point(bytes) : static_cast<unsigned char>(bytes.front());
    if (code >= 0xFF01 && code <= 0xFF5E) code -= 0xFEE0;  // full-width ASCII
    if (code < 0x80) {
        const char c = base::lower(static_cast<char>(code));
        return std::string(base::is_alpha(c) || base::is_digit(c) ? 1 : 0, c);
    }
    const bool is_mark = code < 0xC0 || (code >= 0x2000 && code <= 0x303F) || code == 0xFEFF;
    return is_mark ? std::string() : std::string(bytes);
}

/// Digits, ASCII letters and other scripts form separate words.
int script_of(char c) { return base::is_digit(c) ? 0 : base::is_alpha(c) ? 1 : 2; }

/// True if the value is unlikely to be part of a longer number by chance.
bool is_rare(std::string_view value) { return value.size() >= (std::ranges::all_of(value, base::is_digit) ? 9 : 6); }

std::uint64_t with_byte(std::uint64_t tail, char c) { return tail << 8 | static_cast<unsigned char>(c); }

}  // namespace

std::string letters_and_digits(std::string_view text) {
    std::string folded;
    while (!text.empty()) folded += take_folded(text);
    return folded;
}

void Mentions::reserve(std::size_t bytes) {
    text_.reserve(bytes);
    gaps_.reserve(bytes);
}

void Mentions::add(const CsvRow& row, Source source) {
    starts_.push_back(text_.size());
    sources_.push_back(std::move(source));
    for (std::string_view cell : row.cells) {
        for (Gap gap = Gap::cell; !cell.empty();) {
            const std::string letter = take_folded(cell);
            if (gap == Gap::none && (letter.empty() || script_of(letter.front()) != script_of(text_.back())))
                gap = Gap::word;
            if (letter.empty()) continue;
            text_ += letter;
            gaps_.push_back(std::exchange(gap, Gap::none));
            gaps_.resize(text_.size(), Gap::none);
        }
    }
}

const Mentions::Source& Mentions::source_at(std::size_t position) const {
    return sources_[static_cast<std::size_t>(std::ranges::upper_bound(starts_, position) - starts_.begin()) - 1];
}

Mentions::Mention Mentions::judge(std::size_t start, std::string_view value) const {
    const std::size_t end = start + value.size();
    const Source& source = source_at(start);
    if (const std::string& own = source.own_value; own.size() >= value.size()) {
        const std::size_t first = end - std::min(end, own.size());
        if (std::string_view(text_).substr(first, start + own.size() - first).find(own) != std::string_view::npos)
            return {};
    }
    const auto continues = [&](std::size_t at) { return at < text_.size() && gaps_[at] == Gap::none; };
    const bool in_number =
        (continues(start) && base::is_digit(value.front())) || (continues(end) && base::is_digit(value.back()));
    if (in_number && !is_rare(value) && !source.damaged && !source_at(end - 1).damaged) return {};
    const bool in_one_cell = std::ranges::count(std::span(gaps_).subspan(start + 1, value.size() - 1), Gap::cell) == 0;
    return {&source, in_one_cell && !continues(start) && !continues(end)};
}

std::unordered_map<std::string, Mentions::Mention> Mentions::find(const std::vector<std::string>& values) const {
    // Values are looked up by their last bytes, because order numbers share their first ones.
    std::unordered_map<std::uint64_t, std::set<std::string_view>> by_tail;
    std::set<std::size_t> tail_sizes;
    for (const std::string_view value : values) {
        if (value.empty()) continue;
        std::uint64_t tail = 0;
        for (const char c : value) tail = with_byte(tail, c);
        by_tail[tail].insert(value);
        tail_sizes.insert(std::min(value.size(), tail_bytes));
    }
    std::unordered_map<std::string, Mention> found;
    std::uint64_t tail = 0;
    for (std::size_t end = 1; end <= text_.size(); ++end) {
        tail = with_byte(tail, text_[end - 1]);
        for (const std::size_t size : tail_sizes) {
            const auto candidates = by_tail.find(tail & (UINT64_MAX >> (8 * (tail_bytes - size))));
            if (candidates == by_tail.end()) continue;
            std::erase_if(candidates->second, [&](std::string_view value) {
                if (!std::string_view(text_).substr(0, end).ends_with(value)) return false;
                const Mention mention = judge(end - value.size(), value);
                if (mention.is_word) found[std::string(value)] = mention;
                if (mention.source) found.emplace(value, mention);
                return mention.is_word;
            });
        }
    }
    return found;
}

}  // namespace nebis::bulk
