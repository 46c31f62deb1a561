// SPDX-License-Identifier: Apache-2.0
#include "schema/introspection.hpp"

#include "nebis/migrate.hpp"
#include "sql/archive_options.hpp"

#include <algorithm>

namespace nebis::postgres {

Result<std::vector<Catalogue::Column>> Catalogue::read_columns(Connection& connection, const std::string& table,
                                                               Deadline deadline) {
    auto found = connection.query(
        "SELECT attname, format_type(atttypid, NULL), attnotnull::int, (atthasdef OR attidentity <> '' OR attgenerated "
        "<> '')::int FROM pg_attribute WHERE attrelid = to_regclass('\"" +
            table + "\"') AND attnum > 0 AND NOT attisdropped ORDER BY attnum",
        deadline);
    if (!found) return std::move(found).error();
    std::vector<Column> all;
    all.reserve(static_cast<std::size_t>(found->size()));
    for (int i = 0; i < found->size(); ++i)
        all.push_back({std::string(found->bytes(i, 0)), std::string(found->bytes(i, 1)), found->bytes(i, 2) == "1",
                       found->bytes(i, 3) == "1"});
    return all;
}

Result<Catalogue> Catalogue::read(Connection& connection, const std::string& table, Deadline deadline) {
    Catalogue all;
    const std::string self = "to_regclass('\"" + table + "\"')";
    auto about = connection.query(
        "SELECT coalesce((SELECT relkind::text FROM pg_class WHERE oid = " + self +
            "), ''), (SELECT reset_val FROM pg_settings WHERE name = 'TimeZone'), "
            "EXISTS (SELECT FROM pg_constraint WHERE conrelid = " +
            self +
            " AND conname = 'nebis_whole')::int, (to_regclass('idempotent_key_rule') IS NOT NULL)::int, "
            "(to_regclass('idempotent_meta') IS NOT NULL)::int, (to_regclass('\"" +
            driver::archive_of(table) + "\"') IS NOT NULL)::int",
        deadline);
    if (!about) return std::move(about).error();
    all.kind = about->bytes(0, 0);
    all.time_zone = about->bytes(0, 1);
    all.checking = about->bytes(0, 2) == "1";
    all.key_rule = about->bytes(0, 3) == "1";
    all.meta = about->bytes(0, 4) == "1";
    all.archive = about->bytes(0, 5) == "1";
    auto columns = read_columns(connection, table, deadline);
    if (!columns) return std::move(columns).error();
    all.columns = *std::move(columns);
    auto indexes = connection.query(
        "SELECT c.relname, coalesce(a.attname, ''), (i.indisunique AND i.indimmediate AND i.indnkeyatts = 1 AND "
        "i.indpred IS NULL)::int, (i.indisvalid AND i.indisready)::int, i.indisprimary::int FROM pg_index i JOIN "
        "pg_class c ON c.oid = "
        "i.indexrelid LEFT JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0] WHERE i.indrelid "
        "= " +
            self,
        deadline);
    if (!indexes) return std::move(indexes).error();
    for (int i = 0; i < indexes->size(); ++i)
        all.indexes.push_back({std::string(indexes->bytes(i, 0)), std::string(indexes->bytes(i, 1)),
                               indexes->bytes(i, 2) == "1", indexes->bytes(i, 3) == "1", indexes->bytes(i, 4) == "1"});
    if (!all.meta) return all;
    auto meta = connection.query("SELECT name, value FROM idempotent_meta WHERE name IN ('schema', '" + table +
                                     "/schema', '" + table + "/schema/" + std::to_string(newest_schema) + "')",
                                 deadline);
    if (!meta) return std::move(meta).error();
    for (int i = 0; i < meta->size(); ++i) all.add_meta_row(table, meta->bytes(i, 0), number_in(meta->bytes(i, 1)));
    return all;
}

const Catalogue::Column* Catalogue::column(std::string_view name) const {
    const auto at = std::ranges::find(columns, name, &Column::name);
    return at == columns.end() ? nullptr : &*at;
}

const Catalogue::Index* Catalogue::index(std::string_view name) const {
    const auto at = std::ranges::find(indexes, name, &Index::name);
    return at == indexes.end() ? nullptr : &*at;
}

bool Catalogue::has_index(std::string_view column, bool unique) const {
    return std::ranges::any_of(indexes, [&](const Index& one) {
        return one.first_column == column && one.usable && (one.unique_alone || !unique);
    });
}

}  // namespace nebis::postgres
