// SPDX-License-Identifier: Apache-2.0
#include "dialect.hpp"

#include "rows.hpp"

#include <algorithm>

namespace nebis::plain_sql {

std::string Dialect::title() const {
    switch (product) {
        case Product::mysql: return "MySQL";
        case Product::mariadb: return "MariaDB";
        case Product::tidb: return "TiDB";
        case Product::postgres: return "PostgreSQL";
        case Product::h2: break;
    }
    return "H2";
}

std::string Dialect::code(std::string_view suffix) const {
    return std::string(mysql_family() ? "mysql-" : is(Product::postgres) ? "postgres-" : "h2-").append(suffix);
}

// H2 folds the case of a name in backticks as it does that of an unquoted name.
std::string Dialect::quoted(std::string_view name) const {
    const char quote = is(Product::postgres) ? '"' : '`';
    return quote + std::string(name) + quote;
}

std::string Dialect::index_hint(std::string_view index) const {
    return mysql_family() ? " FORCE INDEX (" + std::string(index) + ")" : "";
}

std::string Dialect::micros() const {
    if (mysql_family()) return "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";
    if (is(Product::postgres)) return "CAST(date_part('epoch', statement_timestamp()) * 1000000 AS int8)";
    return "CAST(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000000 AS BIGINT)";
}

std::string Dialect::millis() const { return "(" + micros() + (mysql_family() ? " DIV 1000)" : " / 1000)"); }

std::string Dialect::read_only() const {
    if (is(Product::postgres)) return as_number("current_setting('transaction_read_only') = 'on'");
    if (is(Product::h2)) return as_number("READONLY()");
    const auto is_on = [](const std::string& name) { return "CONCAT(@@global." + name + ") NOT IN ('0', 'OFF')"; };
    // The readers of Amazon Aurora set only the second.
    return innodb() ? "(" + is_on("read_only") + " OR " + is_on("innodb_read_only") + ")"
                    : is_on("tidb_super_read_only");
}

std::string_view Dialect::hold_mark() const noexcept {
    return mysql_family() ? "nebis:incomplete-rollback" : "nebis:transaction-ended";
}

std::optional<ResponseLimit> Dialect::response_limit() const {
    if (max_packet == 0) return std::nullopt;
    // Each byte is sent as two hexadecimal digits.
    constexpr std::size_t reserved = 16384, tidb_row = (std::size_t{6} << 20) - reserved;
    const std::size_t bytes = (std::max(max_packet, reserved + 2) - reserved) / 2;
    if (is(Product::tidb) && bytes > tidb_row) return ResponseLimit{tidb_row, "txn-entry-size-limit"};
    return ResponseLimit{bytes, "max_allowed_packet"};
}

std::string Dialect::upsert(const driver::Upsert& rows) const {
    return mysql_family() ? rows.on_duplicate_key() : is(Product::postgres) ? rows.on_conflict() : rows.merge();
}

std::string Dialect::delete_first(const std::string& table, const std::string& condition, std::size_t limit) const {
    const std::string first =
        " FROM " + table + " WHERE " + condition + " ORDER BY expire_time LIMIT " + driver::sql_limit(limit);
    if (mysql_family()) return "DELETE" + first;
    if (is(Product::h2))
        return "DELETE FROM " + table + " WHERE _ROWID_ IN (SELECT _ROWID_" + first + ") AND " + condition;
    return "DELETE FROM " + table + " WHERE ctid = ANY (ARRAY(SELECT ctid" + first + " FOR UPDATE SKIP LOCKED))";
}

}  // namespace nebis::plain_sql
