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
    bool lacks_last_line_break = false;
};

struct Tables {
    std::vector<Table> all;
    std::vector<std::string> unread;  ///< the names of an archive's other files, such as a PDF
    TableBudget budget_left = {};
};

/// Unpacks and parses an operator's file. **Errors**: `rejected_input` "invalid".
Result<Tables> read_tables(const File& file);

}  // namespace nebis::bulk
