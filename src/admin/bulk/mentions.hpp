// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/csv.hpp"

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace nebis::bulk {

/// Only the letters and digits of a text, in lower case and half width.
std::string letters_and_digits(std::string_view text);

/// Finds values anywhere in a file, whatever separates their letters and digits: also across cells and lines.
class Mentions {
public:
    struct Source {
        std::string_view sheet = {};  ///< empty for the table with the rows
        std::size_t line = 0;
        bool damaged = false;  ///< a number in it may have been joined to another
        /// `letters_and_digits` of the value by which the row names a record. What lies within it is no mention.
        std::string own_value = {};
    };
    struct Mention {
        const Source* source = nullptr;
        bool is_word = false;  ///< it stands by itself in one cell
    };

    /// Makes room for this many bytes of cells.
    void reserve(std::size_t bytes);
    void add(const CsvRow& row, Source source);

    /// Returns the clearest mention of each value that has one. The values are results of `letters_and_digits`. A short
    /// value is not found inside a longer number, unless the row is damaged: every statement has such numbers.
    std::unordered_map<std::string, Mention> find(const std::vector<std::string>& values) const;

private:
    enum class Gap : std::uint8_t { none, word, cell };

    /// Has no source if this occurrence is no mention.
    Mention judge(std::size_t start, std::string_view value) const;
    const Source& source_at(std::size_t position) const;

    std::string text_;
    std::vector<Gap> gaps_;            ///< before each byte of `text_`
    std::vector<std::size_t> starts_;  ///< of each source in `text_`
    std::deque<Source> sources_;
};

}  // namespace nebis::bulk
