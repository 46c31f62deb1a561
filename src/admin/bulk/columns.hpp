// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/sheet.hpp"

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace nebis::bulk {

/// A record matches a row if its attribute `what` equals the row's cell in `column`.
struct MatchColumn {
    std::string what;
    std::size_t column = 0;
};

/// Resolves `File::match`. Without it, this finds the one column that names `records`, whose business fields are
/// `fields`. The first column of the result identifies a record, and the others confirm it. **Errors**:
/// "column-needed".
Result<std::vector<MatchColumn>> choose_columns(const Sheet& sheet, const std::vector<std::string>& match,
                                                const std::deque<RecordView>& records,
                                                const std::vector<std::string>& fields);

/// How well an attribute identifies a request, best first.
enum class Identity : std::uint8_t {
    distinctive,  ///< its values tell the records apart, and are unlikely to equal a cell by chance
    unclear,      ///< short numbers, words or repeated values
    group,        ///< a caller, a tenant or an operation
    amount,
};
Identity identity_of(const std::string& what, const std::deque<RecordView>& records);

}  // namespace nebis::bulk
