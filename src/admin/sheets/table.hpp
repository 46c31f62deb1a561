// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/csv.hpp"
#include "nebis/bulk.hpp"

#include <set>
#include <string>
#include <vector>

namespace nebis::bulk {

/// The rows of one CSV file, or of one sheet of a workbook.
struct Table {
    std::string name;  ///< empty for a plain CSV file
    std::string encoding;
    char delimiter = ',';
    std::vector<CsvRow> rows = {};  ///< without empty rows
    bool from_workbook = false;
    std::set<std::size_t> fraction_columns = {};  ///< those in which a workbook has a number with decimals
    bool is_remarks = false;                      ///< a workbook's comments and text boxes, which cannot be chosen
};

struct Tables {
    std::vector<Table> all;
    std::vector<std::string> unread;  ///< the names of an archive's other files, such as a PDF
};

/// What all tables of one file may hold together.
struct TableBudget {
    std::size_t cells = max_csv_cells, bytes = max_file_bytes;

    /// Returns false, and takes nothing, if too little is left.
    bool take(std::size_t more_cells, std::size_t more_bytes) {
        if (more_cells > cells || more_bytes > bytes) return false;
        cells -= more_cells;
        bytes -= more_bytes;
        return true;
    }
    static Error exceeded();
};

/// Unpacks and parses an operator's file. **Errors**: `rejected_input` "invalid".
Result<Tables> read_tables(const File& file);

}  // namespace nebis::bulk
