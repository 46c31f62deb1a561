// SPDX-License-Identifier: Apache-2.0
#include "table_checks.hpp"

#include "sql/archive_options.hpp"

namespace nebis::postgres {
namespace {

std::string table_oid(const std::string& table) { return "to_regclass('\"" + table + "\"')"; }

std::string core_table_oids(const std::string& table) {
    return table_oid(table) + ", " + table_oid("idempotent_meta") + ", " + table_oid("idempotent_key_rule");
}

/// Row-level security without a policy hides every row and refuses every insert.
Result<void> verify_row_security(Connection& connection, const std::string& table, Deadline deadline) {
    auto closed = connection.query("SELECT c.oid::regclass FROM pg_class c WHERE c.oid IN (" + core_table_oids(table) +
                                       ") AND row_security_active(c.oid) AND NOT EXISTS (SELECT FROM pg_policy WHERE "
                                       "polrelid = c.oid)",
                                   deadline);
    if (!closed) return std::move(closed).error();
    if (closed->size() == 0) return {};
    const std::string name(closed->bytes(0, 0));
    return Error(ErrorKind::misconfigured, "the table " + name + " has row-level security and no policy", {},
                 "add a policy that gives this role every row, or run: ALTER TABLE " + name +
                     " DISABLE ROW LEVEL SECURITY")
        .with_code("postgres-permission");
}

}  // namespace

Result<void> verify_rights(Connection& connection, const std::string& table, bool archive, Deadline deadline) {
    const auto needs = [](const std::string& name, const char* rights) {
        return "(" + table_oid(name) + ", '{" + rights + "}'::text[])";
    };
    std::string needed = needs(table, "SELECT,INSERT,UPDATE,DELETE") + ", " +
                         needs("idempotent_meta", "SELECT,INSERT,UPDATE") + ", " +
                         needs("idempotent_key_rule", "SELECT,INSERT,UPDATE");
    if (archive) needed += ", " + needs(driver::archive_of(table), "SELECT,INSERT,DELETE");
    // A privilege on every column is as good as one on the table.
    auto missing = connection.query(
        "SELECT string_agg(p.name, ', ' ORDER BY p.place) || ' ON ' || t.id::text, quote_ident(current_user) FROM "
        "(VALUES " +
            needed +
            ") t(id, rights), unnest(t.rights) WITH ORDINALITY p(name, place) WHERE CASE p.name WHEN "
            "'DELETE' THEN NOT has_table_privilege(t.id::oid, p.name) ELSE EXISTS (SELECT FROM pg_attribute WHERE "
            "attrelid "
            "= t.id AND attnum > 0 AND NOT attisdropped AND NOT has_column_privilege(attrelid, attnum, p.name)) END "
            "GROUP "
            "BY t.id ORDER BY 1",
        deadline);
    if (!missing) return std::move(missing).error();
    if (missing->size() == 0) return verify_row_security(connection, table, deadline);
    const std::string role(missing->bytes(0, 1));
    std::string grants = "run as the tables' owner:";
    for (int row = 0; row < missing->size(); ++row)
        grants.append(" GRANT ").append(missing->bytes(row, 0)).append(" TO ").append(role).append(";");
    return Error(ErrorKind::misconfigured, "the PostgreSQL role " + role + " lacks privileges that Nebis needs", {},
                 std::move(grants))
        .with_code("postgres-permission");
}

Result<void> verify_logged(Connection& connection, const std::string& table, Deadline deadline) {
    auto unlogged = connection.query("SELECT oid::regclass FROM pg_class WHERE oid = ANY (ARRAY[" +
                                         core_table_oids(table) + "] || ARRAY(SELECT relid FROM pg_partition_tree(" +
                                         table_oid(table) + "))) AND relpersistence <> 'p' AND relkind = 'r'",
                                     deadline);
    if (!unlogged) return std::move(unlogged).error();
    if (unlogged->size() == 0) return {};
    const std::string name(unlogged->bytes(0, 0));
    return Error(ErrorKind::misconfigured,
                 "the table " + name + " is UNLOGGED: a crash or a failover empties it, and requests then run again",
                 {}, "run: ALTER TABLE " + name + " SET LOGGED")
        .with_code("postgres-unlogged");
}

}  // namespace nebis::postgres
