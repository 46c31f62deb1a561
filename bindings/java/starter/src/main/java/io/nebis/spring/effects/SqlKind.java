// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a statement can change, as far as its text shows. */
enum SqlKind {
    READ,
    /** One statement whose count of changed rows covers its effect. */
    COUNTED_WRITE,
    OTHER;

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;
    private static final Pattern VERB = Pattern.compile("(?:[\\s(]++|/\\*.*?\\*/|--[^\\n]*+)*+(\\w+)", FLAGS);
    private static final Pattern SECOND_STATEMENT = Pattern.compile(";\\s*+\\S");
    private static final Pattern WRITING_CLAUSE =
            Pattern.compile("\\b(into|delete|(?<!for\\s|key\\s)update)\\s|\\bfrom\\s++[\\w.]++\\s*+\\(", FLAGS);
    /** MariaDB's SET STATEMENT runs another statement, and the others commit or outlast the session. */
    private static final Pattern WRITING_SETTING =
            Pattern.compile("\\b(statement|autocommit|global|persist|password)\\b|\\(", FLAGS);
    private static final Pattern FROM = Pattern.compile("\\bfrom\\b(?!\\s+dual\\b)", FLAGS);
    private static final Pattern OWN_FUNCTION = Pattern.compile(
            "\\b(?!(nextval|currval|last_insert_id|now|uuid|version|get_lock|release_lock|pg_\\w+)\\b)\\w++\\(", FLAGS);
    /** Invalid data, a constraint, syntax or rights, a trigger's error, a deadlock, a lock, or a read-only server. */
    private static final Pattern REFUSAL = Pattern.compile("(21|22|23|42|45)...|P0001|40(001|P01)|55P03|25006");
    /** The errors of those kinds to which MySQL gives a general state. */
    private static final Set<Integer> MYSQL_REFUSALS = Set.of(1205, 1265, 1290, 1364, 1366, 3819);

    /** Returns whether an error shows that the server did not apply a single statement. */
    static boolean wasRefused(String state, int code) {
        return state != null && (REFUSAL.matcher(state).matches()
                || ("HY000".equals(state) || "01000".equals(state)) && MYSQL_REFUSALS.contains(code));
    }

    static SqlKind of(String sql) {
        Matcher verb = VERB.matcher(sql == null ? "" : sql);
        if (!verb.lookingAt() || sql.indexOf(';') >= 0 && SECOND_STATEMENT.matcher(sql).find()) {
            return OTHER;
        }
        return switch (verb.group(1).toLowerCase(Locale.ROOT)) {
            case "insert", "update", "delete", "merge", "replace" -> COUNTED_WRITE;
            case "select", "with" -> WRITING_CLAUSE.matcher(sql).find()
                    || !FROM.matcher(sql).find() && OWN_FUNCTION.matcher(sql).find() ? OTHER : READ;
            case "show", "describe", "use" -> READ;
            case "set" -> WRITING_SETTING.matcher(sql).find() ? OTHER : READ;
            default -> OTHER;
        };
    }
}
