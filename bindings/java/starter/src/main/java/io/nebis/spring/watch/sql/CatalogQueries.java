// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HexFormat;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What Nebis asks a server. A row of definitions has a kind, a name, and SQL that runs on behalf of that name. The kind
 * is "call" for a routine, "use" for what any use of a name runs, or the event that fires a trigger or a rule. The SQL
 * is null or empty if it is in another language, or if the user may not read it.
 */
final class CatalogQueries {
    /**
     * Is 'true' if PostgreSQL's open transaction may have written. A transaction id alone does not show that, because
     * row locks and sequences also take one. The counters alone do not either: they include earlier transactions.
     * Druid's wall allows functions such as pg_backend_pid and current_setting only in the select list.
     */
    static final String TRANSACTION_WROTE = """
            SELECT CAST(bool_or(l.pid = pg_backend_pid()) AS text)
            FROM pg_catalog.pg_locks l LEFT JOIN pg_catalog.pg_class c ON c.oid = l.relation
            WHERE l.locktype IN ('relation', 'object')
              AND l.mode NOT IN ('AccessShareLock', 'RowShareLock', 'SIReadLock')
              AND (c.relkind = 'f' OR txid_current_if_assigned() IS NOT NULL
                AND (l.mode <> 'RowExclusiveLock' OR c.oid IS NULL OR c.relkind IN ('r', 'm')
                  AND ((SELECT setting FROM pg_catalog.pg_settings WHERE name = 'track_counts') = 'off'
                    OR pg_stat_get_xact_tuples_inserted(c.oid)
                    + pg_stat_get_xact_tuples_updated(c.oid) + pg_stat_get_xact_tuples_deleted(c.oid) > 0)))""";

    /**
     * A STABLE function can call one that writes, so bodies are read whatever they declare. An AFTER trigger for each
     * row needs a changed row, which the count shows. A name can be in any schema: the search path may have changed.
     * The empty name stands for what any statement may run without naming it: operators, casts and domains.
     */
    private static final String POSTGRES = """
            WITH wanted AS (SELECT CAST(convert_from(decode(hex, 'hex'), 'UTF8') AS name) AS name
                            FROM unnest(ARRAY[%s]) hex),
            relations AS (SELECT c.oid, c.relname, c.relkind FROM pg_catalog.pg_class c JOIN wanted ON relname = name
                          WHERE relnamespace NOT IN (SELECT oid FROM pg_catalog.pg_namespace
                                                     WHERE nspname IN ('pg_catalog', 'information_schema'))),
            events (event, trigger_bit, rule_type) AS (VALUES ('insert', 4, '3'), ('delete', 8, '4'),
                                                              ('update', 16, '2')),
            routines AS (SELECT p.*, l.lanname, n.nspname FROM pg_catalog.pg_proc p JOIN wanted ON proname = name
                         JOIN pg_catalog.pg_language l ON l.oid = prolang
                         JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace
                         WHERE nspname <> 'pg_catalog' OR provolatile = 'v')
            SELECT 'call', CAST(proname AS text), CASE
                WHEN prokind = 'a' THEN (SELECT concat(aggtransfn, '(), ', aggfinalfn, '()')
                                         FROM pg_catalog.pg_aggregate WHERE aggfnoid = p.oid)
                WHEN lanname IN ('sql', 'plpgsql') THEN concat(pg_get_expr(proargdefaults, 0), ';', COALESCE(
                    NULLIF(prosrc, ''), substring(pg_get_functiondef(p.oid) FROM '\\n(?:BEGIN ATOMIC|RETURN ).*')))
                WHEN lanname IN ('c', 'internal') AND provolatile <> 'v' THEN ';' END
            FROM routines p
            UNION ALL SELECT 'use', proname, quote_ident(proname) || '()' FROM routines
                JOIN pg_catalog.pg_type t ON t.oid = proargtypes[0] WHERE pronargs = 1 AND typtype = 'c'
            UNION ALL SELECT 'use', name, concat(CAST(p.oid AS regproc), '()') FROM pg_catalog.pg_proc p
                JOIN pg_catalog.pg_language l ON l.oid = prolang JOIN wanted ON length(name) = 0
                WHERE lanname IN ('sql', 'plpgsql') AND provolatile = 'v' AND p.oid IN (
                    SELECT castfunc FROM pg_catalog.pg_cast UNION ALL SELECT oprcode FROM pg_catalog.pg_operator
                    UNION ALL SELECT refobjid FROM pg_catalog.pg_depend
                        JOIN pg_catalog.pg_constraint c ON c.oid = objid WHERE contypid <> 0)
            UNION ALL SELECT 'use', relname, pg_get_viewdef(oid) FROM relations WHERE relkind = 'v'
            UNION ALL SELECT 'use', relname, concat(pg_get_expr(polqual, polrelid), ';')
                FROM relations r JOIN pg_catalog.pg_policy ON polrelid = r.oid
            UNION ALL SELECT event, relname, concat(CAST(tgfoid AS regproc), '()')
                FROM relations r JOIN pg_catalog.pg_trigger ON tgrelid = r.oid JOIN events ON tgtype & trigger_bit > 0
                WHERE NOT tgisinternal AND tgenabled <> 'D' AND tgtype & 67 <> 1
            UNION ALL SELECT event, relname, 'UPDATE'
                FROM relations r JOIN pg_catalog.pg_rewrite ON ev_class = r.oid
                JOIN events ON CAST(ev_type AS text) = rule_type
            UNION ALL SELECT event, r.relname, quote_ident(c.relname)
                FROM relations r JOIN pg_catalog.pg_inherits ON inhparent = r.oid
                JOIN pg_catalog.pg_class c ON c.oid = inhrelid CROSS JOIN events
                WHERE c.relhastriggers OR c.relhassubclass
            UNION ALL SELECT 'insert', relname, pg_get_expr(adbin, adrelid)
                FROM relations r JOIN pg_catalog.pg_attrdef ON adrelid = r.oid""";

    /**
     * Here a trigger runs without a counted row only if an INSERT is then ignored, or changes nothing. A fourth column
     * names the object for {@link #source}. It is null where the listed SQL is exact: for views, and on MariaDB.
     * MySQL lists no trigger of a table on which the user lacks TRIGGER. Such a table gets a row of the kind "hidden".
     */
    private static final String MYSQL = """
            SELECT 'call', routine_name, routine_definition,
                IF(VERSION() LIKE '%%MariaDB%%', NULL,
                   CONCAT_WS(' ', HEX(CONCAT(routine_type)), HEX(routine_schema), HEX(routine_name)))
                FROM information_schema.routines WHERE HEX(LOWER(routine_name)) IN (%1$s)
            UNION ALL SELECT 'use', table_name, view_definition, NULL FROM information_schema.views
                WHERE HEX(LOWER(table_name)) IN (%1$s) AND table_schema <> 'sys'
            UNION ALL SELECT 'insert', event_object_table, action_statement,
                IF(VERSION() LIKE '%%MariaDB%%', NULL,
                   CONCAT_WS(' ', HEX('TRIGGER'), HEX(trigger_schema), HEX(trigger_name)))
                FROM information_schema.triggers WHERE HEX(LOWER(event_object_table)) IN (%1$s)
                AND event_manipulation = 'INSERT' AND action_timing = 'BEFORE'
            UNION ALL SELECT 'hidden', table_name, NULL, NULL FROM information_schema.tables t
                WHERE VERSION() NOT LIKE '%%MariaDB%%' AND VERSION() NOT LIKE '%%TiDB%%'
                AND HEX(LOWER(table_name)) IN (%1$s) AND table_type = 'BASE TABLE'
                AND table_schema NOT IN ('mysql', 'performance_schema')
                AND NOT EXISTS (SELECT 1 FROM information_schema.user_privileges WHERE %2$s)
                AND NOT EXISTS (SELECT 1 FROM information_schema.schema_privileges p WHERE %2$s
                    AND CAST(t.table_schema AS BINARY) LIKE CAST(p.table_schema AS BINARY))
                AND NOT EXISTS (SELECT 1 FROM information_schema.table_privileges p WHERE %2$s
                    AND HEX(p.table_schema) = HEX(t.table_schema) AND HEX(p.table_name) = HEX(t.table_name))""";

    private static final String IS_OWN_TRIGGER_PRIVILEGE =
            "privilege_type = 'TRIGGER' AND HEX(REPLACE(grantee, '''', '')) = HEX(CURRENT_USER())";

    private CatalogQueries() { }

    /** The names are sent as hexadecimal literals, which need no escapes and no driver's parameter syntax. */
    static String definitions(SqlDialect dialect, Collection<String> names) {
        String literals = names.stream()
                .map(name -> HexFormat.of().withUpperCase().formatHex(name.getBytes(StandardCharsets.UTF_8)))
                .collect(Collectors.joining("','", "'", "'"));
        return dialect == SqlDialect.POSTGRES ? POSTGRES.formatted(literals)
                : MYSQL.formatted(literals, IS_OWN_TRIGGER_PRIVILEGE);
    }

    /** Takes an object's type, schema and name in hexadecimal. The result's third column is its CREATE statement. */
    static String source(String object) {
        Object[] parts = Stream.of(object.split(" "))
                .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8).replace("`", "``"))
                .toArray();
        return "SHOW CREATE %s `%s`.`%s`".formatted(parts);
    }
}
