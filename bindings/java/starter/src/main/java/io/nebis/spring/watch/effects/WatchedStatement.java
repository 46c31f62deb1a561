// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.ChangedRows;
import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlErrors;
import io.nebis.spring.watch.sql.SqlStatement;
import io.nebis.spring.watch.sql.SqlStatement.Kind;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.springframework.aop.support.AopUtils;

/** Reports what each run of a JDBC statement has written, or may have. */
final class WatchedStatement implements InvocationHandler {
    private final WatchedConnection watch;
    private final Statement statement;
    private final Object connection;
    private final String prepared;
    /** Its result sets can change rows. */
    private final boolean updatable;
    /** The texts in the batch of a statement that is not prepared. */
    private final List<String> batch = new ArrayList<>(0);
    /** Some drivers give a count or a result set only once, so it is kept for the application. */
    private Integer unreadCount;
    private ResultSet unreadRows;

    /** {@code arguments} are those with which the connection has made the statement, or null. */
    WatchedStatement(WatchedConnection watch, Statement statement, Object connection, Object[] arguments) {
        this.watch = watch;
        this.statement = statement;
        this.connection = connection;
        prepared = sqlOf(arguments, null);
        updatable = arguments != null && Arrays.asList(arguments).contains(ResultSet.CONCUR_UPDATABLE);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        Object kept = takeUnread(name);
        if (kept != null) {
            return kept;
        }
        if (name.startsWith("execute")) {
            return execute(method, arguments);
        }
        if ("getConnection".equals(name) && method.getReturnType().isInstance(connection)) {
            return connection;
        }
        Object result = WatchedConnection.call(proxy, statement, method, arguments);
        if ("unwrap".equals(name)) {
            watch.losesSight();
        } else if ("addBatch".equals(name) && sqlOf(arguments, null) != null) {
            batch.add((String) arguments[0]);
        } else if ("clearBatch".equals(name)) {
            batch.clear();
        }
        return result;
    }

    private Object takeUnread(String method) {
        Object kept = "getUpdateCount".equals(method) ? unreadCount : "getResultSet".equals(method) ? unreadRows : null;
        if (kept != null || method.startsWith("execute") || "getMoreResults".equals(method)) {
            unreadCount = null;
            unreadRows = null;
        }
        return kept;
    }

    private Object execute(Method method, Object[] arguments) throws Throwable {
        boolean isBatch = method.getName().endsWith("Batch");
        List<String> texts = new ArrayList<>(isBatch ? batch : List.of());
        if (isBatch) {
            batch.clear();
        }
        if (!isBatch || prepared != null) {
            texts.add(sqlOf(arguments, prepared));
        }
        watch.used();
        watch.settleProcedureBefore(texts);
        Effects effects = watch.watcher();
        if (effects == null) {
            return send(method, arguments);
        }
        if (updatable) {
            watch.losesSight();
        }
        List<SqlStatement> parsed = texts.stream().map(text -> SqlStatement.of(text, watch.dialect())).toList();
        boolean autoCommit = watch.isAutoCommit();
        List<Runnable> withdrawals = new ArrayList<>(parsed.size());
        for (SqlStatement one : parsed) {
            withdrawals.add(watch.beforeStatement(effects, one, autoCommit));
        }
        boolean commits = parsed.stream().anyMatch(SqlStatement::commits);
        if (commits) {
            watch.announceCommit();
        } else if (!autoCommit) {
            watch.watchProcedures(effects, parsed);
        }
        Writes ending = Writes.IN_DOUBT;
        try {
            Object result = send(method, arguments);
            for (int i = 0; i < parsed.size(); i++) {
                succeeded(effects, autoCommit, parsed.get(i), result, withdrawals.get(i));
            }
            ending = Writes.COMMITTED;
            if (commits) {
                watch.announceCommit(); // for the statement's own write
            }
            return result;
        } catch (Throwable failure) {
            // A batch may have applied its earlier statements.
            boolean refused = !isBatch && failure instanceof SQLException error
                    && SqlErrors.wasRefused(error, watch.dialect());
            parsed.stream().filter(one -> !(refused && one.atomic())).forEach(one -> failed(effects, autoCommit, one));
            throw failure;
        } finally {
            if (commits) {
                watch.transactionEnded(ending);
            }
        }
    }

    private Object send(Method method, Object[] arguments) throws Throwable {
        try {
            return AopUtils.invokeJoinpointUsingReflection(statement, method, arguments);
        } catch (SQLException failure) {
            watch.statementFailed(failure);
            throw failure;
        }
    }

    private void succeeded(Effects effects, boolean autoCommit, SqlStatement sql, Object result, Runnable withdrawal) {
        if (sql.kind() == Kind.SESSION) {
            return;
        }
        ChangedRows rows = sql.kind() == Kind.CHANGE ? changedRows(sql, result) : ChangedRows.UNKNOWN;
        if (rows == ChangedRows.NONE) {
            withdrawal.run();
        }
        SqlStatement doubtful = rows.doubtAfter(sql);
        watch.report(effects, autoCommit, Writes.COMMITTED, doubtful == null ? null : new Doubt(doubtful, watch));
    }

    private void failed(Effects effects, boolean autoCommit, SqlStatement sql) {
        if (sql.kind() != Kind.SESSION) {
            watch.report(effects, autoCommit, Writes.IN_DOUBT,
                    sql.kind() == Kind.QUERY ? new Doubt(sql, watch) : null);
        }
    }

    private ChangedRows changedRows(SqlStatement sql, Object result) {
        if (result instanceof int[] counts) {
            return Arrays.stream(counts).mapToObj(ChangedRows::of).reduce(ChangedRows.NONE, ChangedRows::plus);
        }
        if (result instanceof long[] counts) {
            return Arrays.stream(counts).mapToObj(ChangedRows::of).reduce(ChangedRows.NONE, ChangedRows::plus);
        }
        if (result instanceof Number count) {
            return ChangedRows.of(count.longValue());
        }
        try {
            if (Boolean.FALSE.equals(result)) {
                unreadCount = statement.getUpdateCount();
                return ChangedRows.of(unreadCount);
            }
            if (!sql.returnsChangedRows() || watch.dialect() == SqlDialect.OTHER) {
                return ChangedRows.UNKNOWN;
            }
            unreadRows = result instanceof ResultSet ? null : statement.getResultSet();
            // It is false for a result without rows, and does not move the cursor.
            return (result instanceof ResultSet rows ? rows : unreadRows).isBeforeFirst() ? ChangedRows.SOME
                    : ChangedRows.NONE;
        } catch (SQLException unsupported) {
            return ChangedRows.UNKNOWN;
        }
    }

    private static String sqlOf(Object[] arguments, String otherwise) {
        return arguments != null && arguments.length > 0 && arguments[0] instanceof String sql ? sql : otherwise;
    }
}
