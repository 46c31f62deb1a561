// SPDX-License-Identifier: Apache-2.0
#include "codec.hpp"

#include "base/number.hpp"
#include "commit_locks.hpp"

#include <optional>

namespace nebis::mysql {

Answer::Answer(MYSQL_RES* result) : result_(result), columns_(mysql_num_fields(result)) {
    rows_.reserve(mysql_num_rows(result));
    while (MYSQL_ROW row = mysql_fetch_row(result)) {
        rows_.push_back(row);
        const unsigned long* const lengths = mysql_fetch_lengths(result);
        lengths_.insert(lengths_.end(), lengths, lengths + columns_);
    }
}

std::string_view Answer::bytes(std::size_t row, unsigned column) const noexcept {
    if (is_null(row, column)) return {};
    return {rows_[row][column], lengths_[row * columns_ + column]};
}

std::int64_t Answer::number(std::size_t row, unsigned column) const noexcept {
    return base::parse_number<std::int64_t>(bytes(row, column)).value_or(0);
}

Result<std::int64_t> RecordRow::status() const {
    const std::string_view text = bytes(driver::Column::status);
    if (text == committing)
        return Error(ErrorKind::overloaded, "the commit of a record has not reached the server's disk yet", {},
                     "retry; if this persists, check the server's disk")
            .with_code("mysql-committing");
    return base::parse_number<std::int64_t>(text).value_or(-1);
}

}  // namespace nebis::mysql
