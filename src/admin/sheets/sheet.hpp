// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/numbers.hpp"
#include "admin/sheets/table.hpp"
#include "nebis/bulk.hpp"

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::bulk {

/// An operator's file as a table: its rows, and which of them is the header.
struct Sheet {
    static Result<Sheet> read(const File& file);

    /// Finds a column by its title or number. **Errors**: "column-needed" unless there is exactly one.
    Result<std::size_t> column(std::string_view name) const;
    bool has_title(std::string_view name) const;
    /// The column's title, or its number if that would not identify it.
    std::string name_of(std::size_t column) const;
    /// A "column-needed" error whose hint lists the columns.
    Error column_needed(std::string message, const std::string& remedy = {}) const;

    /// True if a cell of the column has digits that a spreadsheet would have lost.
    bool is_intact(std::size_t column) const;
    /// True if each long number of the column looks like the result of rounding.
    bool may_be_rounded(std::size_t column) const;
    /// The one number format of a column. It is `unknown` if its cells have both.
    DecimalMark decimal_mark(std::size_t column) const;
    /// Treats every row as data.
    void drop_header();
    /// Says why the row's cells may not be in their columns; empty for a regular row.
    std::string irregularity(const CsvRow& row) const;

    FileInfo info;
    std::vector<CsvRow> rows;     ///< also the header and the rows above it
    std::size_t usual_cells = 0;  ///< the number of cells that a regular row has
    bool from_workbook = false;
    bool lacks_last_line_break = false;
    std::set<std::size_t> fraction_columns = {};  ///< see `Table`
    Tables others = {};                           ///< the rest of a workbook or an archive
};

/// The two parts of "WHAT=COLUMN"; `column` is empty for "WHAT".
struct MatchRule {
    explicit MatchRule(std::string_view text);
    std::string what, column;
};

}  // namespace nebis::bulk
