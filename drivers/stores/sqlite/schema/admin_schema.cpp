// SPDX-License-Identifier: Apache-2.0
#include "schema/admin_schema.hpp"

#include "schema/schema.hpp"

namespace nebis::sqlite {

extern const char* const admin_text;  // admin.sql, embedded by CMake

namespace {

std::string list_index_sql(const std::string& table) { return driver::list_index_statement(admin_text, listed(table)); }

Result<std::string> admin_statements_to_create(Connection& connection, const std::string& table) {
    std::string sql;
    auto newer = query(
        connection, "SELECT 1 FROM idempotent_meta WHERE name = 'schema' AND value > " + std::to_string(newest_schema));
    if (!newer) return std::move(newer).error();
    if (!newer->empty()) return sql;
    auto facts = read_admin_facts(connection);
    if (!facts) return std::move(facts).error();
    for (const auto& planned : driver::admin_table_steps(*facts, admin_text)) sql += planned.step.sql;
    auto indexed = has_list_index(connection, table);
    if (!indexed) return std::move(indexed).error();
    if (*indexed) return sql;
    auto large = query(connection, driver::select_if_large(table));
    if (!large) return std::move(large).error();
    return large->empty() ? sql + list_index_sql(table) : sql;
}

}  // namespace

Result<driver::AdminFacts> read_admin_facts(Connection& connection) {
    auto tables = query(connection, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name IN " +
                                        std::string(driver::admin_table_list));
    if (!tables) return std::move(tables).error();
    driver::AdminFacts facts;
    for (const auto& row : *tables) facts.tables.insert(row.front());
    if (facts.tables.erase("idempotent_meta") == 0) return facts;
    auto recorded = query(connection, "SELECT 1 FROM idempotent_meta WHERE name = 'admin'");
    if (!recorded) return std::move(recorded).error();
    facts.recorded = !recorded->empty();
    return facts;
}

Result<bool> has_list_index(Connection& connection, const std::string& table) {
    auto found =
        query(connection,
              "SELECT 1 FROM sqlite_schema WHERE type = 'index' AND tbl_name = ?1 COLLATE NOCASE AND name = '" +
                  listed(table).index + "'",
              table);
    if (!found) return std::move(found).error();
    return !found->empty();
}

Result<void> plan_admin_schema(driver::SchemaPlan& plan, Connection* connection, const std::string& table,
                               bool rebuilt) {
    auto facts = connection ? read_admin_facts(*connection) : driver::AdminFacts();
    if (!facts) return std::move(facts).error();
    driver::plan_admin_tables(plan, *facts, admin_text);
    auto indexed = connection && !rebuilt ? has_list_index(*connection, table) : false;
    if (!indexed) return std::move(indexed).error();
    if (!*indexed) driver::plan_list_index(plan, listed(table), {{{}, list_index_sql(table)}});
    return {};
}

void try_create_admin_schema(Connection& connection, const std::string& table) {
    const auto sql = admin_statements_to_create(connection, table);
    if (!sql || sql->empty() || connection.run("SAVEPOINT nebis_admin") != SQLITE_OK) return;
    if (connection.run(sql->c_str()) != SQLITE_OK) connection.run("ROLLBACK TO nebis_admin");
    connection.run("RELEASE nebis_admin");
}

}  // namespace nebis::sqlite
