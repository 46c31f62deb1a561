// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sql/record_columns.hpp"

#include <libpq-fe.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

/// Parameters and results in PostgreSQL's binary format, which needs no quoting.
namespace nebis::postgres {

constexpr Oid bytea_type = 17, int8_type = 20, text_type = 25;

using driver::bytes_of;
using driver::greatest_version;
using driver::stored;

/// An array parameter that holds one column of a batch.
class Array {
public:
    explicit Array(Oid element);
    void add(std::string_view bytes);
    void add(std::int64_t number);
    void add_null();
    std::string take();

private:
    std::string bytes_;
    Oid element_;
    std::uint32_t count_ = 0;
    bool has_null_ = false;
};

class Params {
public:
    void add(std::string bytes) { values_.push_back(std::move(bytes)); }
    void add(std::int64_t number);
    void add(Array array) { values_.push_back(array.take()); }
    const std::vector<std::string>& values() const noexcept { return values_; }

private:
    std::vector<std::string> values_;
};

struct FreeResult {
    void operator()(PGresult* result) const noexcept { PQclear(result); }
};

/// The rows that a statement returned.
class Rows {
public:
    explicit Rows(PGresult* result) : result_(result) {}
    int size() const noexcept { return PQntuples(result_.get()); }
    int width() const noexcept { return PQnfields(result_.get()); }
    /// The number of rows that the statement changed, as text.
    std::string_view changed() const noexcept { return PQcmdTuples(result_.get()); }
    bool is_null(int row, int column) const noexcept { return PQgetisnull(result_.get(), row, column) == 1; }
    std::string_view bytes(int row, int column) const noexcept;
    std::int64_t number(int row, int column) const noexcept;  ///< 0 if the value is not eight bytes long

private:
    std::unique_ptr<PGresult, FreeResult> result_;
};

/// Parses a number that the server sent as text. Returns 0 for anything else.
std::int64_t number_in(std::string_view text) noexcept;

/// The select list for `driver::Column`.
inline constexpr std::string_view record_columns =
    "r.trace_id, r.biz_type, r.status::int8, r.version, r.owner, r.attempts, r.request_hash, r.lease_expire_time, "
    "r.expire_time, r.create_time, r.update_time, r.instance, r.outcome_ref, r.request_body, r.response_body";

/// The same columns as plain names.
inline constexpr std::string_view record_names =
    "trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, "
    "update_time, instance, outcome_ref, request_body, response_body";

/// The `record_columns` of one row, starting at column `first`.
struct RecordRow {
    const Rows& rows;
    int row;
    int first;

    Result<std::int64_t> status() const { return number(driver::Column::status); }
    std::int64_t number(driver::Column column) const noexcept { return rows.number(row, index(column)); }
    std::string_view bytes(driver::Column column) const noexcept { return rows.bytes(row, index(column)); }
    bool is_null(driver::Column column) const noexcept { return rows.is_null(row, index(column)); }
    int index(driver::Column column) const noexcept { return first + static_cast<int>(column); }
};

inline Result<Record> read_record(const Rows& rows, int row, int first, StoreMillis now) {
    return driver::read_record(RecordRow{rows, row, first}, now);
}

}  // namespace nebis::postgres
