// SPDX-License-Identifier: Apache-2.0
#include "sql/upsert.hpp"

#include "base/ascii.hpp"

namespace nebis::driver {
namespace {

/// Repeats `pattern` for each name, which replaces every `%`.
std::string for_each_name(std::string_view names, std::string_view pattern, std::string_view separator = ", ") {
    std::string list;
    while (!names.empty()) {
        if (names.starts_with(' ')) names.remove_prefix(1);
        const std::string_view name = base::next_piece(names, ',');
        if (!list.empty()) list += separator;
        for (const char c : pattern) list += c == '%' ? name : std::string_view(&c, 1);
    }
    return list;
}

std::string insert_of(const Upsert& upsert) {
    return "INSERT INTO " + upsert.table + " (" + upsert.columns + ") VALUES " + upsert.rows;
}

}  // namespace

std::string Upsert::on_conflict() const {
    if (updated.empty()) return insert_of(*this) + " ON CONFLICT DO NOTHING";
    return insert_of(*this) + " ON CONFLICT (" + key + ") DO UPDATE SET " + for_each_name(updated, "% = excluded.%");
}

std::string Upsert::on_duplicate_key() const {
    return insert_of(*this) + " ON DUPLICATE KEY UPDATE " +
           (updated.empty() ? for_each_name(key, "% = %") : for_each_name(updated, "% = VALUES(%)"));
}

std::string Upsert::merge() const {
    return "MERGE INTO " + table + " AS present USING (VALUES " + rows + ") AS given (" + columns + ") ON " +
           for_each_name(key, "present.% = given.%", " AND ") +
           (updated.empty() ? "" : " WHEN MATCHED THEN UPDATE SET " + for_each_name(updated, "% = given.%")) +
           " WHEN NOT MATCHED THEN INSERT (" + columns + ") VALUES (" + for_each_name(columns, "given.%") + ")";
}

}  // namespace nebis::driver
