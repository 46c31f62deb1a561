// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

/// What spreadsheets and banks do to the value in a cell.
namespace nebis::bulk {

/// Removes surrounding blanks, and the marks that keep a spreadsheet from reading a number: `="7"`, `'7` and a
/// backtick.
std::string_view bare_cell(std::string_view cell);

/// Equal for names that differ only in case, or in their use of spaces, hyphens and underscores.
std::string folded_name(std::string_view name);

/// The digits of "1234567" or "1,234,567".
std::optional<std::string> ungrouped(std::string_view text);
/// False for what may equal a cell by chance: a row number, an amount, a date or a word.
bool is_distinctive(std::string_view value);

/// True for "1.23457E+17".
bool is_scientific(std::string_view cell);
/// True for more digits than a spreadsheet keeps.
bool is_long_number(std::string_view cell);
/// The value of a long number as a spreadsheet holds it; 0 for any other text.
double approximate_value(std::string_view cell);
/// True for a long number that a program may have written after it lost the last digits.
bool looks_rounded(std::string_view cell);
/// What a spreadsheet makes of a text of digits: it drops leading zeros, and keeps 15 digits.
std::string as_spreadsheet_number(std::string_view value);
/// Equal for a value and for the forms that reformatting may give it. It is used to report a row, never to match it.
std::string loose_form(std::string_view value);

}  // namespace nebis::bulk
