// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/bulk/amount_format.hpp"
#include "admin/bulk/columns.hpp"

#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace nebis::bulk {

/// Finds the records that a row names. It keeps pointers to `records`.
class Matcher {
public:
    Matcher(const Sheet& sheet, const std::vector<MatchColumn>& columns, const std::deque<RecordView>& records,
            AmountFormat format = {});

    struct Match {
        std::vector<const RecordView*> records = {};  ///< at most 100
        std::string doubt = {};  ///< if set, a cell differs, and `records` are those that the row may be about
        const char* code = "altered-value";  ///< of the doubt
    };
    Match find(const CsvRow& row) const;

    bool compares_amounts() const { return !numbers_.empty(); }
    const AmountFormat& amount_format() const { return format_; }
    // Both are results of `comparable_number`. They are empty if no amounts are compared, or it is no number.
    std::string amount_of(const CsvRow& row) const;
    std::string amount_of(const RecordView& view) const;  ///< in the record's own unit

private:
    struct Column : MatchColumn {
        bool intact = true;  ///< `Sheet::is_intact`
        DecimalMark decimal_mark = DecimalMark::unknown;
    };

    /// By the columns that are compared as text.
    Match find_by_text(const CsvRow& row) const;
    /// The records whose long numbers may have been rounded to this cell, unless that is only the equal one.
    std::vector<const RecordView*> rounded_to(std::string_view cell) const;
    /// Says which number differs; empty if none does.
    std::string other_number(const CsvRow& row, const RecordView& view) const;

    std::vector<Column> texts_;
    /// They only confirm a match, and the records have numbers there. The first is the amount.
    std::vector<Column> numbers_;
    AmountFormat format_;
    /// Sorted. It is empty if the identifying column shows that it has kept all digits.
    std::vector<std::pair<double, const RecordView*>> long_numbers_;
    std::unordered_map<std::string, std::vector<const RecordView*>> by_value_, by_loose_form_;
};

}  // namespace nebis::bulk
