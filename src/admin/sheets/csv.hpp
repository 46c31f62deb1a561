// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/budget.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::bulk {

struct CsvRow {
    std::size_t line = 0;  ///< where it starts, from 1
    std::vector<std::string> cells;
    bool is_hidden = false;  ///< in a workbook

    /// Empty beyond the row's end.
    std::string_view cell(std::size_t column) const {
        return column < cells.size() ? std::string_view(cells[column]) : std::string_view();
    }
    /// The number of cells, without empty ones at the end.
    std::size_t width() const;
};

struct Csv {
    char delimiter = ',';
    std::vector<CsvRow> rows;  ///< without empty rows
};

/// Reads RFC 4180 with any line ending, and Excel's first line "sep=;". A `delimiter` of 0 is detected.
/// **Errors**: `rejected_input` "invalid" for broken quotes, which could hide rows, and for too many rows or cells.
Result<Csv> parse_csv(std::string_view text, char delimiter, TableBudget& budget);

}  // namespace nebis::bulk
