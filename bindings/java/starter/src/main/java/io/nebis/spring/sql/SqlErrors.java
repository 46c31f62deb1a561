// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.sql;

import java.util.Set;
import java.util.regex.Pattern;

/** What a server's error says about the statement that caused it. */
public final class SqlErrors {
    /** Invalid data, a constraint, syntax or rights, a trigger's error, a deadlock, a lock, or a read-only server. */
    private static final Pattern REFUSAL = Pattern.compile("(21|22|23|42|45)...|P0001|40(001|P01)|55P03|25006");
    /** The errors of those kinds to which MySQL gives a general state. */
    private static final Set<Integer> MYSQL_REFUSALS = Set.of(1205, 1265, 1290, 1364, 1366, 3819);

    private SqlErrors() { }

    /** Returns whether an error shows that the server did not apply a single statement. */
    public static boolean wasRefused(String state, int code) {
        return state != null && (REFUSAL.matcher(state).matches()
                || ("HY000".equals(state) || "01000".equals(state)) && MYSQL_REFUSALS.contains(code));
    }
}
