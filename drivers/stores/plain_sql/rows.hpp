// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/number.hpp"
#include "nebis/plain_sql.hpp"
#include "sql/admin/dialect.hpp"
#include "sql/record_columns.hpp"

/// Making values, and reading the rows of a result.
namespace nebis::plain_sql {

using driver::append_item;
using driver::Column;
using Rows = std::vector<Row>;

inline Value integer_value(auto number) { return {Value::Kind::integer, static_cast<std::int64_t>(number)}; }
inline Value text_value(std::string_view text) { return {Value::Kind::text, 0, std::string(text)}; }
inline Value bytes_value(std::string_view bytes) { return {Value::Kind::bytes, 0, std::string(bytes)}; }
inline Value response_value(const Response* response) {
    return response ? Value{Value::Kind::bytes, 0, payload::encode_response(*response)} : Value{};
}

/// Returns 0 if the value is not a number.
inline std::int64_t number_of(const Value& value) noexcept {
    return value.kind == Value::Kind::integer ? value.integer
                                              : base::parse_number<std::int64_t>(value.bytes).value_or(0);
}

/// An expression that is 1 if the condition is true, and otherwise 0.
inline std::string as_number(const std::string& condition) { return "CASE WHEN " + condition + " THEN 1 ELSE 0 END"; }

/// The select list for `driver::Column`.
inline constexpr const char* record_columns =
    "trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, "
    "update_time, instance, outcome_ref, request_body, response_body";
/// The same with NULL for the columns that no record rule reads.
inline constexpr const char* head_columns =
    "trace_id, NULL, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, "
    "update_time, NULL, outcome_ref, NULL, NULL";

/// The columns that the quick claims insert.
inline constexpr const char* claim_columns =
    " (trace_id, biz_type, status, owner, request_hash, instance, request_body, lease_expire_time, expire_time, "
    "version, attempts, create_time, update_time, outcome_ref) ";

/// A row that starts with `record_columns`.
struct RecordRow {
    /// Selected in place of the status of a row whose commit is not yet durable.
    static constexpr std::int64_t committing = -1000;

    const Row& values;

    Result<std::int64_t> status() const {
        if (number(Column::status) != committing) return number(Column::status);
        return Error(ErrorKind::overloaded, "the commit of a record has not reached the server's disk yet", {},
                     "retry; if this persists, check the server's disk")
            .with_code("mysql-committing");
    }
    const Value& at(Column column) const { return values.at(static_cast<std::size_t>(column)); }
    std::int64_t number(Column column) const { return number_of(at(column)); }
    std::string_view bytes(Column column) const { return at(column).bytes; }
    bool is_null(Column column) const { return at(column).kind == Value::Kind::null; }
};

/// Returns the row whose first value is `name`, or null.
inline const Row* row_named(const Rows& rows, std::string_view name) {
    for (const Row& row : rows)
        if (row.at(0).bytes == name) return &row;
    return nullptr;
}

/// Returns the second value of that row, as in the result of SHOW VARIABLES; empty if there is none.
inline std::string value_named(const Rows& rows, std::string_view name) {
    const Row* const row = row_named(rows, name);
    return row ? row->at(1).bytes : std::string();
}

}  // namespace nebis::plain_sql
