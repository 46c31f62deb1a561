// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.SqlStatement;
import io.nebis.spring.watch.sql.TransactionControl;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Asks MySQL or MariaDB what a procedure has done to the open transaction. A savepoint that has vanished shows that
 * the transaction has ended, and the session's counters of statements show how. It reads no table, not even one of the
 * catalog, because that could begin the transaction's snapshot early.
 */
final class ProcedureCall {
    private static final String COUNTERS =
            "SHOW SESSION STATUS WHERE Variable_name LIKE 'Com%' OR Variable_name = 'Handler_rollback'";
    private static final Pattern NEVER_COMMITS = Pattern.compile("Handler_rollback|Com_(select|insert|update|delete"
            + "|replace|call|do|signal|resignal|get|show|stmt|savepoint|release|rollback|\\w+_sql)(_.*)?");
    private static final int NO_SUCH_SAVEPOINT = 1305;

    /** {@code durable} is NONE if nothing has committed. {@code discarded} is about the writes before the call. */
    record Outcome(Writes durable, boolean discarded) { }

    private final Connection connection;
    private final boolean mayCommit;
    /** These are null if the server has refused them. */
    private final Savepoint savepoint;
    private final Map<String, Long> before;

    private ProcedureCall(Connection connection, boolean mayCommit) {
        this.connection = connection;
        this.mayCommit = mayCommit;
        savepoint = setSavepoint();
        before = counters();
    }

    /** Call it before the statements run. Returns null if there will be nothing to ask. */
    static ProcedureCall begin(Connection connection, List<SqlStatement> statements, boolean followsWrite) {
        List<TransactionControl> controls = statements.stream()
                .map(one -> new TransactionControl(one, name -> source(connection, name))).toList();
        boolean mayCommit = controls.stream().anyMatch(TransactionControl::mayCommit);
        return mayCommit || followsWrite && controls.stream().anyMatch(TransactionControl::mayRollBack)
                ? new ProcedureCall(connection, mayCommit) : null;
    }

    boolean mayCommit() {
        return mayCommit;
    }

    /** Call it once. */
    Outcome end() {
        Map<String, Long> ran = before == null ? null : counters();
        if (ran == null) {
            boolean hasEnded = !Boolean.TRUE.equals(hasSurvived());
            return new Outcome(hasEnded && mayCommit ? Writes.IN_DOUBT : Writes.NONE, hasEnded && !mayCommit);
        }
        ran.replaceAll((name, count) -> count - before.getOrDefault(name, 0L));
        ran.values().removeIf(count -> count == 0);
        boolean commits = mayCommit && !ran.keySet().stream().allMatch(NEVER_COMMITS.asMatchPredicate());
        // START TRANSACTION commits what came before, so the ROLLBACK that belongs to it discards none of that.
        boolean rollsBack = ran.getOrDefault("Com_rollback", 0L) > ran.getOrDefault("Com_begin", 0L);
        boolean hadError = ran.containsKey("Handler_rollback");
        // A release also removes the procedure's own savepoints, so it needs a reason.
        Boolean survived = commits || rollsBack || hadError ? hasSurvived() : Boolean.TRUE;
        if (Boolean.TRUE.equals(survived)) {
            return new Outcome(Writes.NONE, false);
        }
        if (!commits) {
            return new Outcome(Writes.NONE, rollsBack || survived != null);
        }
        boolean isCertain = !rollsBack && survived != null && (!hadError || ran.containsKey("Com_begin"));
        return new Outcome(isCertain ? Writes.COMMITTED : Writes.IN_DOUBT, rollsBack);
    }

    /** Returns null if it is not known. Druid's wall allows savepoints only through JDBC's methods. */
    private Boolean hasSurvived() {
        // Some drivers ignore a release. A second one must fail, to show that the first has reached the server.
        for (int released = 0; savepoint != null && released < 2; released++) {
            try {
                connection.releaseSavepoint(savepoint);
            } catch (SQLException failure) {
                return failure.getErrorCode() == NO_SUCH_SAVEPOINT ? Boolean.valueOf(released > 0) : null;
            }
        }
        return null;
    }

    private Savepoint setSavepoint() {
        try {
            // It replaces that of an earlier call, but not that of another watch on the same connection.
            return connection.setSavepoint("nebis_" + System.identityHashCode(connection));
        } catch (SQLException refused) {
            return null;
        }
    }

    private Map<String, Long> counters() {
        Map<String, Long> counts = new HashMap<>();
        JdbcInquiries.rowsOrNone(connection, COUNTERS).stream().filter(row -> String.valueOf(row[1]).matches("\\d+"))
                .forEach(row -> counts.put(row[0], Long.valueOf(row[1])));
        return counts.containsKey("Com_commit") ? counts : null;
    }

    /** In MariaDB's Oracle mode, one procedure calls another without the word CALL. */
    private static String source(Connection connection, String name) {
        List<String[]> rows = JdbcInquiries.rowsOrNone(connection, "SHOW CREATE PROCEDURE " + name);
        return rows.isEmpty() || String.valueOf(rows.get(0)[1]).contains("ORACLE") ? null : rows.get(0)[2];
    }
}
