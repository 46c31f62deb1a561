// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// The text of a workbook's numeric cells.
namespace nebis::bulk {

/// What a cell's number format changes about its meaning.
struct NumberStyle {
    /// `code` is empty for a built-in format.
    static NumberStyle of(unsigned format_id, std::string_view code);

    bool is_date = false;
    std::size_t min_digits = 0;  ///< of a format such as "000000"
};

/// Returns a plain decimal number with the 15 digits that a spreadsheet shows, or an ISO date or time.
std::string number_text(std::string_view stored, const NumberStyle& style, bool dates_from_1904);

}  // namespace nebis::bulk
