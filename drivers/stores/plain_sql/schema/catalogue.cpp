// SPDX-License-Identifier: Apache-2.0
#include "schema/catalogue.hpp"

#include "base/ascii.hpp"
#include "sql/archive_options.hpp"
#include "sql/schema_text.hpp"

#include <algorithm>
#include <map>

namespace nebis::plain_sql {
namespace {

std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& c : lower) c = base::lower(c);
    return lower;
}

std::string postgres_oid(const std::string& table) { return "to_regclass('\"" + table + "\"')"; }

/// A condition for the views of information_schema. H2 may store a name in either case.
std::string is_table(const Dialect& dialect, const std::string& table) {
    if (dialect.mysql_family()) return "table_schema = DATABASE() AND table_name = '" + table + "'";
    return "TABLE_SCHEMA = CURRENT_SCHEMA AND LOWER(TABLE_NAME) = '" + table + "'";
}

std::string select_tables(const Dialect& dialect, const std::string& names) {
    if (dialect.mysql_family())
        return "SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name IN " +
               names;
    if (dialect.is(Product::postgres))
        return "SELECT relname FROM pg_class WHERE relname IN " + names +
               " AND relnamespace IN (SELECT oid FROM pg_namespace WHERE nspname = ANY (current_schemas(true)))";
    return "SELECT TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_SCHEMA = CURRENT_SCHEMA AND LOWER(TABLE_NAME) "
           "IN " +
           names;
}

/// Selects name, type, NOT NULL, and whether the server supplies a value. A wrong collation is shown in the type.
std::string select_columns(const Dialect& dialect, const std::string& table) {
    if (dialect.mysql_family())
        return "SELECT column_name, CONCAT_WS(' ', NULLIF(collation_name, 'utf8mb4_bin'), column_type), is_nullable = "
               "'NO', "
               "column_default IS NOT NULL OR LENGTH(extra) > 0 FROM information_schema.columns WHERE " +
               is_table(dialect, table);
    if (dialect.is(Product::postgres))
        return "SELECT attname, format_type(atttypid, atttypmod), attnotnull::int4, (atthasdef OR attidentity <> "
               "'')::int4 "
               "FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attrelid = " +
               postgres_oid(table);
    return "SELECT COLUMN_NAME, REPLACE(REPLACE(UPPER(DATA_TYPE), 'BINARY VARYING', 'VARBINARY'), 'CHARACTER VARYING', "
           "'VARCHAR'), "
           "IS_NULLABLE = 'NO', COLUMN_DEFAULT IS NOT NULL OR IS_IDENTITY = 'YES' FROM INFORMATION_SCHEMA.COLUMNS "
           "WHERE " +
           is_table(dialect, table);
}

/// Selects index, column, and whether the index is unique for all rows at once, in the order of the columns.
std::string select_indexes(const Dialect& dialect, const std::string& table) {
    if (dialect.mysql_family())
        return "SELECT index_name, IF(sub_part IS NULL, column_name, NULL), non_unique = 0 FROM "
               "information_schema.statistics WHERE " +
               is_table(dialect, table) + " ORDER BY seq_in_index";
    if (dialect.is(Product::postgres))
        return "SELECT c.relname, a.attname, (i.indisunique AND i.indimmediate AND i.indpred IS NULL)::int4 FROM "
               "pg_index i "
               "JOIN pg_class c ON c.oid = i.indexrelid CROSS JOIN unnest(i.indkey::int2[]) WITH ORDINALITY AS k "
               "(attnum, n) "
               "LEFT JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = k.attnum WHERE i.indisvalid AND "
               "k.n <= i.indnkeyatts AND i.indrelid = " +
               postgres_oid(table) + " ORDER BY k.n";
    return "SELECT INDEX_NAME, COLUMN_NAME, IS_UNIQUE FROM INFORMATION_SCHEMA.INDEX_COLUMNS WHERE " +
           is_table(dialect, table) + " ORDER BY ORDINAL_POSITION";
}

struct FoundIndex {
    std::vector<std::string> columns;
    bool unique = false;
};

std::map<std::string, FoundIndex> read_indexes(Transaction& transaction, const std::string& table) {
    std::map<std::string, FoundIndex> indexes;
    for (const Row& row : transaction.query(select_indexes(transaction.dialect(), table))) {
        FoundIndex& index = indexes[lower_case(row.at(0).bytes)];
        index.columns.push_back(lower_case(row.at(1).bytes));
        index.unique = number_of(row.at(2)) != 0;
    }
    return indexes;
}

/// The columns of a CREATE TABLE in lower case, which come before its primary key. The rules refer to the text.
std::vector<driver::ColumnRule> column_rules_in(std::string_view create) {
    std::string_view rest = create.substr(0, create.find(", primary key")).substr(create.find('(') + 1);
    std::vector<driver::ColumnRule> rules;
    while (!rest.empty()) {
        std::string_view column = base::next_piece(rest, ',').substr(1);
        const std::string_view name = base::next_piece(column, ' '), type = base::next_piece(column, ' ');
        rules.push_back({name, type, column.find("not null") != std::string_view::npos});
    }
    return rules;
}

Result<void> compare_columns(Transaction& transaction, const std::string& table) {
    const Dialect& dialect = transaction.dialect();
    const std::string create = lower_case(driver::statements_in(schema_files(dialect).schema).front());
    std::vector<driver::ColumnRule> rules = column_rules_in(create);
    std::vector<driver::FoundColumn> columns;
    for (const Row& row : transaction.query(select_columns(dialect, table))) {
        std::string type = lower_case(row.at(1).bytes);
        // MySQL may add a display width or `unsigned`.
        if (const auto at = type.find("int"); dialect.mysql_family() && at != std::string::npos) type.resize(at + 3);
        columns.push_back({lower_case(row.at(0).bytes), type, number_of(row.at(2)) != 0, number_of(row.at(3)) != 0});
    }
    const std::string code = dialect.code("column");
    if (auto own = driver::check_columns(table, rules, columns, code.c_str()); !own) return own;
    std::erase_if(rules, [](const driver::ColumnRule& rule) { return rule.name == "id"; });  // the server supplies it
    return driver::check_extra_columns(table, rules, columns, code.c_str());
}

std::optional<Error> compare_indexes(Transaction& transaction, const std::string& table) {
    const Dialect& dialect = transaction.dialect();
    const auto indexes = read_indexes(transaction, table);
    const auto missing = [&](const std::string& what, const char* code) {
        return driver::schema_error("the table " + table + " has no " + what, {}, dialect.code(code).c_str());
    };
    if (std::ranges::none_of(indexes, [](const auto& index) {
            return index.second.unique && index.second.columns == std::vector<std::string>{"trace_id"};
        }))
        return missing("unique key on trace_id", "no-key");
    const std::size_t position = dialect.is(Product::postgres) ? 0 : 1;  // the others start with the status
    for (const auto& wanted : {std::pair("idx_lease", "lease_expire_time"), std::pair("idx_expire", "expire_time")}) {
        const auto serves = [&](const auto& index) {
            return index.second.columns.size() > position && index.second.columns[position] == wanted.second &&
                   (!dialect.mysql_family() || index.first == wanted.first);
        };
        if (std::ranges::none_of(indexes, serves)) return missing(std::string("index on ") + wanted.second, "no-index");
    }
    return std::nullopt;
}

std::optional<Error> compare_storage(Transaction& transaction, const std::string& table) {
    const Dialect& dialect = transaction.dialect();
    if (dialect.innodb() &&
        transaction
            .query("SELECT 1 FROM information_schema.tables WHERE engine = 'InnoDB' AND " + is_table(dialect, table))
            .empty())
        return driver::schema_error("the table " + table + " must use InnoDB", {}, "mysql-engine");
    if (!dialect.is(Product::postgres)) return std::nullopt;
    const Rows unlogged = transaction.query(
        "SELECT relname FROM pg_class WHERE relpersistence <> 'p' AND relkind = 'r' AND oid = ANY (ARRAY[" +
        postgres_oid(table) + ", " + postgres_oid("idempotent_meta") + ", " + postgres_oid("idempotent_key_rule") +
        "] || ARRAY(SELECT relid FROM pg_partition_tree(" + postgres_oid(table) + ")))");
    if (unlogged.empty()) return std::nullopt;
    const std::string& name = unlogged[0].at(0).bytes;
    return driver::schema_error(
        "the table " + name + " is UNLOGGED: a crash or a failover empties it, and requests then run again", {},
        "postgres-unlogged", ("run: ALTER TABLE " + name + " SET LOGGED").c_str());
}

/// MySQL's catalogue omits a table on which the user has no privilege.
bool is_hidden(Transaction& transaction, std::string_view table) {
    if (!transaction.dialect().mysql_family()) return false;
    const auto probed = catching([&] { transaction.query("SELECT 1 FROM " + std::string(table) + " LIMIT 0"); });
    if (probed || probed.error().code() == "mysql-permission") return true;
    if (probed.error().code() != "mysql-no-table") fail(probed.error());
    return false;
}

}  // namespace

driver::AdminTables admin_tables_of(const Database& database, const Dialect& dialect) {
    const auto index = [&](const char* suffix) {
        return dialect.mysql_family() ? "idx_listing" : database.table + suffix;
    };
    driver::AdminTables tables{{database.table, index("_listing")}};
    if (!database.options.archive.enabled) return tables;
    tables.archive = driver::ListedTable{driver::archive_of(database.table), index("_arclist")};
    tables.archive_keep = database.options.archive.keep;
    return tables;
}

Catalogue read_catalogue(Transaction& transaction) {
    const std::string& table = transaction.database().table;
    std::string names =
        "('" + table + "', '" + driver::archive_of(table) + "', 'idempotent_key_rule', 'idempotent_meta'";
    for (const std::string_view name : driver::admin_table_names) append_item(names, "'" + std::string(name) + "'");
    Catalogue catalogue;
    for (const Row& row : transaction.query(select_tables(transaction.dialect(), names + ")")))
        catalogue.tables.insert(lower_case(row.at(0).bytes));
    if (catalogue.tables.contains("idempotent_meta")) {
        const Rows rows = transaction.query("SELECT name, " + transaction.dialect().quoted("value") +
                                            " FROM idempotent_meta WHERE name IN ('admin', 'schema', '" + table +
                                            "/schema', '" + table + "/schema/" + std::to_string(newest_schema) + "')");
        for (const Row& row : rows) {
            catalogue.add_meta_row(table, row.at(0).bytes, number_of(row.at(1)));
            if (row[0].bytes.ends_with("schema")) catalogue.versions.push_back(std::to_string(number_of(row[1])));
        }
        catalogue.admin.recorded = row_named(rows, "admin") != nullptr;
    }
    for (const std::string_view name : driver::admin_table_names)
        if (catalogue.tables.contains(name) || (catalogue.admin.recorded && is_hidden(transaction, name)))
            catalogue.admin.tables.emplace(name);
    return catalogue;
}

bool has_list_index(Transaction& transaction, const driver::ListedTable& table) {
    return read_indexes(transaction, table.name)[table.index].columns ==
           std::vector<std::string>{"biz_type", "status", "create_time", "trace_id"};
}

std::optional<Error> first_difference(Transaction& transaction) {
    const std::string& table = transaction.database().table;
    if (auto storage = compare_storage(transaction, table)) return storage;
    if (auto columns = compare_columns(transaction, table); !columns) return std::move(columns).error();
    return compare_indexes(transaction, table);
}

}  // namespace nebis::plain_sql
