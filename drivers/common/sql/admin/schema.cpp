// SPDX-License-Identifier: Apache-2.0
#include "sql/admin/schema.hpp"

#include "sql/schema_text.hpp"

namespace nebis::driver {
namespace {

/// The statements of admin.sql that name this table.
std::string statements_on(std::string_view table, std::string_view admin_text) {
    std::string sql;
    for (const std::string& statement : statements_in(admin_text))
        if (statement.find(table) != std::string::npos) append_item(sql, statement + ";", "\n");
    return sql;
}

}  // namespace

std::string select_if_large(const std::string& quoted_table) {
    return "SELECT 1 FROM " + quoted_table + " LIMIT 1 OFFSET " + std::to_string(small_table_rows);
}

std::string list_index_statement(std::string_view admin_text, std::string_view table) {
    return for_table(statements_on(template_table, admin_text), table);
}

std::vector<PlannedStep> admin_table_steps(const AdminFacts& facts, std::string_view admin_text) {
    std::vector<PlannedStep> steps;
    for (const std::string_view table : admin_table_names)
        if (!facts.tables.contains(table))
            steps.push_back({{"make the table " + std::string(table), statements_on(table, admin_text)}});
    if (!facts.recorded) steps.push_back({{"record the admin tables", statements_on("idempotent_meta", admin_text)}});
    return steps;
}

void plan_admin_tables(SchemaPlan& plan, const AdminFacts& facts, std::string_view admin_text) {
    for (const std::string_view table : admin_table_names)
        if (!facts.tables.contains(table)) plan.note_missing_extra("the table " + std::string(table) + " is missing");
    if (!facts.recorded && facts.tables.size() == admin_table_names.size())
        plan.note_missing_extra("the admin tables are not recorded");
    for (PlannedStep& step : admin_table_steps(facts, admin_text)) plan.steps.push_back(std::move(step));
}

void plan_list_index(SchemaPlan& plan, const ListedTable& table, std::string sql, PlannedStep::Kind kind) {
    plan.note_missing_extra("the index for lists of " + table.name + " is missing");
    plan.steps.push_back({{"index " + table.name + " for lists", std::move(sql)}, kind});
}

}  // namespace nebis::driver
