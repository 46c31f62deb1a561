// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/bulk/columns.hpp"

#include <deque>
#include <string>
#include <unordered_map>
#include <vector>

namespace nebis::bulk {

/// Finds the records that a row names. It keeps pointers to `records`.
class Matcher {
public:
    Matcher(const Sheet& sheet, const std::vector<MatchColumn>& columns, const std::deque<RecordView>& records);

    struct Match {
        std::vector<const RecordView*> records = {};  ///< at most 100
        std::string doubt = {};  ///< if set, a cell differs, and `records` are those that the row may be about
        const char* code = "altered-value";  ///< of the doubt
    };
    Match find(const CsvRow& row) const;

private:
    struct Column : MatchColumn {
        bool intact = true;  ///< `Sheet::is_intact`
        DecimalMark decimal_mark = DecimalMark::unknown;
    };

    /// By the columns that are compared as text.
    Match find_by_text(const CsvRow& row) const;
    /// Says which number differs; empty if none does.
    std::string other_number(const CsvRow& row, const RecordView& view) const;

    std::vector<Column> texts_;
    std::vector<Column> numbers_;  ///< they only confirm a match, and the records have numbers there
    std::unordered_map<std::string, std::vector<const RecordView*>> by_value_, by_loose_form_;
};

}  // namespace nebis::bulk
