// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import io.nebis.engine.SqlHost.Phase;
import io.nebis.engine.SqlHost.Replies;
import io.nebis.engine.SqlHost.Reply;
import io.nebis.engine.Statement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Runs a list of statements on one thread, while other threads wait for it. The engine decides whether the server is
 * slow or the connection is dead.
 */
final class JdbcRun {
    /** Only MySQL's family has phases, and there the engine's writes return no rows. */
    private static final Pattern MYSQL_WRITE = Pattern.compile("(INSERT|UPDATE|DELETE) ");
    /** The engine gives its questions about a slow server less time than this. */
    private static final long SLOW_COMMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final JdbcSession session;
    private final List<Statement> statements;
    private final Phase phase;
    private final long startedAt = System.nanoTime();
    /** The monitor guards these two, and changes of the third. */
    private final List<Reply> replies = new ArrayList<>();
    private boolean sent;
    /** Null while the statements run. */
    private volatile Replies ended;

    JdbcRun(JdbcSession session, List<Statement> statements, Phase phase) {
        this.session = session;
        this.statements = statements;
        this.phase = phase;
    }

    void start(Executor threads) {
        try {
            threads.execute(this::run);
        } catch (RejectedExecutionException e) {
            end(new SQLException("no thread is free for a statement", "08006"));
        }
    }

    /** Returns the results so far. An interrupt does not end the wait, because this thread may serve other callers. */
    synchronized Replies await(long timeoutMillis) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        boolean interrupted = false;
        while (ended == null && deadline - System.nanoTime() > 0) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (ended != null) {
            return ended;
        }
        // Only a COMMIT that commits nothing can be left; see JdbcSession.transactionEnded.
        boolean hasAllReplies = replies.size() == statements.size();
        if (hasAllReplies) {
            session.markBroken();
        }
        return new Replies(List.copyOf(replies), null, true, !hasAllReplies);
    }

    /** Returns the results so far. No further statement starts. */
    synchronized Replies stop() {
        if (ended == null) {
            session.markBroken();
        }
        return await(0);
    }

    boolean hasEnded() {
        return ended != null;
    }

    /** Returns for how long it has been running, or 0 if it has ended. */
    long runningNanos() {
        return ended == null ? System.nanoTime() - startedAt : 0;
    }

    private void run() {
        try {
            requireUsable();
            Connection connection = session.use();
            session.setAutoCommit(phase == Phase.AUTO_COMMIT);
            for (Statement statement : statements) {
                starting();
                finished(execute(connection, statement));
            }
            if (phase == Phase.ENDS_TRANSACTION) {
                session.transactionEnded();
            }
            if (runningNanos() > SLOW_COMMIT_NANOS) {
                session.markProven();
            }
            end(null);
        } catch (SQLException failure) {
            end(failure);
        } catch (RuntimeException | Error e) {
            end(new SQLException("the JDBC driver threw " + e.getClass().getName(), "08006"));
        }
    }

    private void requireUsable() throws SQLException {
        if (session.isBroken()) {
            throw new SQLException("the connection has failed", "08003");
        }
    }

    private synchronized void starting() throws SQLException {
        requireUsable();
        sent = true;
    }

    private synchronized void finished(Reply reply) {
        replies.add(reply);
        sent = false;
    }

    private synchronized void end(SQLException failure) {
        if (failure != null && (failure.getSQLState() == null || failure.getSQLState().startsWith("08"))) {
            session.markBroken();
        }
        ended = new Replies(List.copyOf(replies), replies.size() == statements.size() ? null : failure, sent);
        notifyAll();
    }

    private Reply execute(Connection connection, Statement statement) throws SQLException {
        if (statement.parameters().isEmpty()) {
            try (java.sql.Statement plain = connection.createStatement()) {
                plain.setEscapeProcessing(false);
                // Before `execute` sends a write, Connector/J asks the server whether the session is read-only.
                if (phase != Phase.AUTO_COMMIT && MYSQL_WRITE.matcher(statement.text()).lookingAt()) {
                    return new Reply(List.of(), plain.executeUpdate(statement.text()));
                }
                return reply(plain, plain.execute(statement.text()));
            }
        }
        try (PreparedStatement prepared = connection.prepareStatement(statement.text())) {
            int position = 0;
            for (Object parameter : statement.parameters()) {
                if (parameter instanceof Long number) {
                    prepared.setLong(++position, number);
                } else if (parameter instanceof String text) {
                    prepared.setString(++position, text);
                } else {
                    prepared.setBytes(++position, (byte[]) parameter);
                }
            }
            return reply(prepared, prepared.execute());
        }
    }

    private static Reply reply(java.sql.Statement statement, boolean startsWithRows) throws SQLException {
        List<Object[]> rows = List.of();
        long changed = 0;
        for (boolean hasRows = startsWithRows; true; hasRows = statement.getMoreResults()) {
            if (hasRows) {
                rows = rows(statement.getResultSet());
                continue;
            }
            int count = statement.getUpdateCount();
            if (count < 0) {
                return new Reply(rows, changed);
            }
            changed = count;
        }
    }

    private static List<Object[]> rows(ResultSet results) throws SQLException {
        try {
            ResultSetMetaData columns = results.getMetaData();
            List<Object[]> rows = new ArrayList<>();
            while (results.next()) {
                Object[] row = new Object[columns.getColumnCount()];
                for (int i = 0; i < row.length; i++) {
                    Object value = value(results, i + 1, columns.getColumnType(i + 1));
                    row[i] = results.wasNull() ? null : value;
                }
                rows.add(row);
            }
            return rows;
        } catch (SQLException e) {
            // Its own SQLSTATE would say that the server refused the statement, which has in fact run.
            throw new SQLException("a result could not be read (SQLSTATE " + e.getSQLState() + ")", "08006", e);
        }
    }

    private static Object value(ResultSet row, int column, int type) throws SQLException {
        return switch (type) {
            case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB -> row.getBytes(column);
            case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> row.getLong(column);
            // MySQL's drivers call a TINYINT(1) a boolean, and PostgreSQL's cannot read a boolean as a number.
            case Types.BIT, Types.BOOLEAN -> !row.getBoolean(column) ? 0L
                    : "t".equals(row.getString(column)) ? 1L : row.getLong(column);
            default -> row.getString(column);
        };
    }
}
