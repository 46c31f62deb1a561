// SPDX-License-Identifier: Apache-2.0
#include "table.hpp"

#include "sql/archive_options.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

std::string column_list(const Changes& changes) {
    std::string list;
    for (const std::string& column : changes.columns) append_item(list, column);
    return list;
}

std::string guarded(const Changes& changes, std::size_t column, std::string value) {
    if (changes.guard.empty() || changes.columns[column] != "version") return value;
    return "CASE WHEN " + changes.guard + " THEN " + value + " END";
}

/// InnoDB would scan a small table. That locks other rows, and locks a row before its key, which deadlocks with a
/// finish in the application's transaction.
std::string key_hint(const Dialect& dialect) { return dialect.innodb() ? dialect.index_hint(dialect.key_index) : ""; }

}  // namespace

Keys keys_of(const Rows& rows) {
    Keys keys;
    for (const Row& row : rows) keys.push_back(row.at(0).bytes);
    return keys;
}

std::string Table::durable_columns(const std::string& with_bodies) const {
    // A peek has the application's result character set.
    const auto text = [&](const std::string& column) {
        return dialect_.reads_without_settings ? "CAST(CONVERT(" + column + " USING utf8mb4) AS BINARY)" : column;
    };
    return "trace_id, " + text("biz_type") + ", " + durable_status(dialect_) +
           ", version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, " +
           text("instance") + ", " + text("outcome_ref") + ", CASE WHEN " + with_bodies +
           " THEN request_body END, CASE WHEN " + with_bodies + " THEN response_body END";
}

std::string Table::columns_for(std::span<const BeginRequest> begins) {
    std::vector<std::string> hashes;
    for (const BeginRequest& request : begins) hashes.push_back(driver::stored(request.request_hash));
    return durable_columns(is_one_of("request_hash", Keys(hashes.begin(), hashes.end())));
}

std::string Table::is_one_of(const std::string& column, const Keys& values) {
    if (dialect_.is(Product::postgres)) {
        Row array;
        for (const std::string_view value : values) array.push_back(bytes_value(value));
        return column + " = ANY (" + transaction_.parameters().array(array) + ")";
    }
    std::string list;
    for (const std::string_view value : values) append_item(list, transaction_.parameters().bytes(value));
    return column + " IN (" + list + ")";
}

std::string Table::select(const std::string& columns, const Keys& keys) {
    const bool is_archive = quoted_ != dialect_.quoted(transaction_.database().table);  // which has other indexes
    const std::string hint = is_archive ? "" : key_hint(dialect_);
    return "SELECT " + columns + " FROM " + quoted_ + hint + " WHERE " + is_one_of("trace_id", keys);
}

std::string Table::version_floor() const {
    return "COALESCE((SELECT " + dialect_.quoted("value") + " FROM idempotent_meta WHERE name = '" +
           transaction_.database().table + "/version_floor'), 0)";
}

Rows Table::lock(const std::string& columns, const Keys& keys) {
    if (keys.empty()) return {};
    if (!dialect_.is(Product::tidb)) return transaction_.query(select(columns, keys) + " FOR UPDATE SKIP LOCKED");
    // TiDB accepts SKIP LOCKED, but then locks nothing. A failed NOWAIT leaves the transaction open.
    transaction_.flush();
    auto all = catching([&] { return transaction_.query(select(columns, keys) + " FOR UPDATE NOWAIT"); });
    if (all || !is_locked(all.error())) return std::move(all).value();
    if (keys.size() == 1) return {};
    const auto middle = keys.begin() + std::ssize(keys) / 2;
    Rows rows = lock(columns, Keys(keys.begin(), middle));
    for (Row& row : lock(columns, Keys(middle, keys.end()))) rows.push_back(std::move(row));
    return rows;
}

std::string Table::relation(const Changes& changes) {
    std::string arrays;
    for (std::size_t column = 0; column < changes.columns.size(); ++column) {
        Row values;
        for (const Row& row : changes.rows) values.push_back(row[column]);
        append_item(arrays, "unnest(" + transaction_.parameters().array(values) + ")");
    }
    return "(SELECT " + arrays + ") AS changed (" + column_list(changes) + ")";
}

std::string Table::probe(const Keys& keys) {
    const std::string query = select("version", keys) + " FOR UPDATE";
    // MariaDB does not allow NOWAIT inside a block.
    return dialect_.is(Product::mariadb) ? "SET STATEMENT innodb_lock_wait_timeout = 0 FOR " + query
                                         : query + " NOWAIT";
}

void Table::insert(const Changes& changes) {
    if (changes.rows.empty()) return;
    const std::string into = "INSERT INTO " + quoted_ + " (" + column_list(changes) + ") ";
    std::string list;
    if (dialect_.is(Product::postgres)) {
        for (std::size_t column = 0; column < changes.columns.size(); ++column)
            append_item(list, guarded(changes, column, "changed." + changes.columns[column]));
        return transaction_.write(into + "SELECT " + list + " FROM " + relation(changes));
    }
    // The INSERT would wait a second for an uncommitted claim that holds no named lock.
    if (dialect_.mysql_family()) transaction_.prepare(probe(keys_of(changes.rows)));
    for (const Row& row : changes.rows) {
        std::string values;
        for (std::size_t column = 0; column < row.size(); ++column) {
            const std::string value = transaction_.parameters().of(row[column]);
            append_item(values, list.empty() ? guarded(changes, column, value) : value);
        }
        append_item(list, "(" + values + ")");
    }
    transaction_.write(into + "VALUES " + list);
}

std::string Table::value_by_key(const Changes& changes, std::size_t column) {
    if (dialect_.is(Product::postgres)) return "changed." + changes.columns[column];
    Parameters& parameters = transaction_.parameters();
    const Value& first = changes.rows.front()[column];
    std::string cases;
    for (const Row& row : changes.rows) {
        const Value& value = row[column];
        if (value.kind != first.kind || value.integer != first.integer || value.bytes != first.bytes)
            cases += " WHEN " + parameters.of(row[0]) + " THEN " + parameters.of(value);
    }
    return cases.empty() ? parameters.of(first) : "CASE trace_id" + cases + " ELSE " + parameters.of(first) + " END";
}

void Table::update(const Changes& changes) {
    if (changes.rows.empty()) return;
    std::string set;
    for (std::size_t column = 1; column < changes.columns.size(); ++column)
        append_item(set, changes.columns[column] + " = " + guarded(changes, column, value_by_key(changes, column)));
    if (dialect_.is(Product::postgres))
        transaction_.write("UPDATE " + quoted_ + " AS present SET " + set + " FROM " + relation(changes) +
                           " WHERE present.trace_id = changed.trace_id");
    else
        transaction_.write("UPDATE " + quoted_ + key_hint(dialect_) + " SET " + set + " WHERE " +
                           is_one_of("trace_id", keys_of(changes.rows)));
}

// A row that is already in the archive can only be an earlier copy of the same record.
void Table::copy_to_archive(const Keys& keys) {
    const std::string into =
        "INTO " + dialect_.quoted(driver::archive_of(transaction_.database().table)) + " (" + record_columns + ") ";
    if (dialect_.is(Product::h2))
        return transaction_.write("MERGE " + into + "KEY (trace_id, version) " + select(record_columns, keys));
    transaction_.write(
        "INSERT " + into + select(record_columns, keys) +
        (dialect_.mysql_family() ? " ON DUPLICATE KEY UPDATE version = VALUES(version)" : " ON CONFLICT DO NOTHING"));
}

void Table::remove(const Keys& keys, std::int64_t greatest_version) {
    if (keys.empty()) return;
    if (dialect_.innodb()) {
        // For an IN list, the server may scan a small table and wait for every locked row.
        std::string ids;
        for (const Row& row : transaction_.query(select("CONCAT(id)", keys))) append_item(ids, row.at(0).bytes);
        transaction_.write("DELETE gone FROM JSON_TABLE('[" + ids +
                           "]', '$[*]' COLUMNS (id BIGINT UNSIGNED PATH '$')) AS due STRAIGHT_JOIN " + quoted_ +
                           " AS gone FORCE INDEX (PRIMARY) ON gone.id = due.id");
    } else {
        transaction_.write("DELETE FROM " + quoted_ + " WHERE " + is_one_of("trace_id", keys));
    }
    const std::string name = "'" + transaction_.database().table + "/version_floor'", value = dialect_.quoted("value");
    const std::string floor =
        transaction_.parameters().of(integer_value(std::min(greatest_version, driver::greatest_version)));
    transaction_.write(dialect_.upsert({"idempotent_meta", "name, " + value, "(" + name + ", " + floor + ")", "name"}));
    transaction_.write("UPDATE idempotent_meta SET " + value + " = " + floor + " WHERE name = " + name + " AND " +
                       value + " < " + floor);
}

}  // namespace nebis::plain_sql
