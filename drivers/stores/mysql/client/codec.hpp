// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sql/record_columns.hpp"

#include <mysql.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::mysql {

using driver::bytes_of;
using driver::greatest_version;
using driver::stored;

struct FreeResult {
    void operator()(MYSQL_RES* result) const noexcept { mysql_free_result(result); }
};

/// The result of one statement: rows, or the number of affected rows.
class Answer {
public:
    explicit Answer(std::uint64_t affected) : affected_(affected) {}
    explicit Answer(MYSQL_RES* result);

    std::uint64_t affected() const noexcept { return affected_; }
    std::size_t size() const noexcept { return rows_.size(); }
    unsigned columns() const noexcept { return columns_; }
    bool is_null(std::size_t row, unsigned column) const noexcept { return rows_[row][column] == nullptr; }
    std::string_view bytes(std::size_t row, unsigned column) const noexcept;
    std::int64_t number(std::size_t row, unsigned column) const noexcept;  ///< 0 if it is not a number

private:
    std::unique_ptr<MYSQL_RES, FreeResult> result_;
    std::vector<MYSQL_ROW> rows_;
    std::vector<unsigned long> lengths_;  ///< of all cells
    unsigned columns_ = 0;
    std::uint64_t affected_ = 0;
};
using Answers = std::vector<Answer>;

/// The select list for `driver::Column`.
inline constexpr std::string_view record_columns =
    "trace_id,biz_type,status,version,owner,attempts,request_hash,lease_expire_time,expire_time,create_time,update_"
    "time,instance,outcome_ref,request_body,response_body";

/// The `record_columns` of one row, starting at column `first`.
struct RecordRow {
    const Answer& rows;
    std::size_t row;
    unsigned first = 0;

    /// **Errors**: `overloaded` while the row is `committing`.
    Result<std::int64_t> status() const;
    std::int64_t number(driver::Column column) const noexcept { return rows.number(row, index(column)); }
    std::string_view bytes(driver::Column column) const noexcept { return rows.bytes(row, index(column)); }
    bool is_null(driver::Column column) const noexcept { return rows.is_null(row, index(column)); }
    unsigned index(driver::Column column) const noexcept { return first + static_cast<unsigned>(column); }
};

inline Result<Record> read_record(const Answer& rows, std::size_t row, StoreMillis now, unsigned first = 0) {
    return driver::read_record(RecordRow{rows, row, first}, now);
}

}  // namespace nebis::mysql
