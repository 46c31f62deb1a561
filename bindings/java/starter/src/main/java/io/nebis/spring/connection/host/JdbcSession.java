// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection that the engine holds, with the settings to restore. Only {@link HostThreads} use the connection. */
final class JdbcSession {
    private static final Logger LOG = LoggerFactory.getLogger(JdbcSession.class);
    private static final int CHECK_SECONDS = 2;
    private static final int UNSUPPORTED = -1;
    /** Twice the longest time that a request waits for a slow store. */
    private static final int MAX_SILENCE_MILLIS = 60_000;
    private static final long TELL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Connection connection;
    private final String user;
    private final boolean autoCommit;
    private final int networkTimeout;
    /** Null if only the network time-out can end a statement. */
    private final DriverSocket socket;
    private final long openedAt = System.nanoTime();
    private volatile long usedAt = openedAt;
    private volatile long provenAt = openedAt;
    private volatile long toldAt = openedAt;
    private volatile boolean broken;
    private volatile boolean autoCommitsNow;
    private volatile JdbcRun lastRun;

    private interface Step {
        void run() throws SQLException, IOException;
    }

    /** Closes the connection if it cannot be prepared. */
    JdbcSession(Connection connection, String user) throws SQLException {
        this.connection = connection;
        this.user = user;
        socket = DriverSocket.of(connection);
        try {
            autoCommit = connection.getAutoCommit();
            networkTimeout = networkTimeoutOf(connection);
            autoCommitsNow = autoCommit;
            if (!autoCommit) {  // ends a transaction that the pool's own statements may have begun
                use(CHECK_SECONDS * 1000);
                setAutoCommit(true);
            }
        } catch (SQLException | RuntimeException e) {
            markBroken();
            close();
            throw e;
        }
    }

    private static int networkTimeoutOf(Connection connection) throws SQLException {
        try {
            return connection.getNetworkTimeout();
        } catch (SQLFeatureNotSupportedException | UnsupportedOperationException | AbstractMethodError e) {
            return UNSUPPORTED;
        }
    }

    /** Returns the connection for the engine's statements, which run until they end or the session is closed. */
    Connection use() throws SQLException {
        if (socket == null) {
            return use(MAX_SILENCE_MILLIS);
        }
        socket.follow();
        return use(0);
    }

    /** Returns the connection. It waits this long for each reply, if its driver supports that; with 0, indefinitely. */
    private Connection use(int timeoutMillis) throws SQLException {
        if (networkTimeout != UNSUPPORTED) {
            connection.setNetworkTimeout(Runnable::run, timeoutMillis);
        }
        return connection;
    }

    /**
     * A driver with several hosts may change servers after any statement in auto-commit mode, because it does not read
     * the engine's START TRANSACTION. The mode stays off between transactions, which saves two round trips.
     */
    void setAutoCommit(boolean on) throws SQLException {
        if (on != autoCommitsNow) {
            connection.setAutoCommit(on);
            autoCommitsNow = on;
        }
    }

    /**
     * Tells the driver that it may change servers now. Nothing is left to commit, but Connector/J sends a COMMIT all
     * the same, so a busy session tells it only once a second.
     */
    void transactionEnded() {
        long now = System.nanoTime();
        if (now - toldAt >= TELL_INTERVAL_NANOS) {
            toldAt = now;
            attempt(connection::commit);
        }
    }

    /** Returns the connector's user from before the connection was opened. */
    String user() {
        return user;
    }

    long ageNanos() {
        return System.nanoTime() - openedAt;
    }

    /** Returns the time since the login, or since a slow statement has succeeded. */
    long unprovenNanos() {
        return System.nanoTime() - provenAt;
    }

    void markProven() {
        provenAt = System.nanoTime();
    }

    long idleNanos() {
        return System.nanoTime() - usedAt;
    }

    void markUsed() {
        usedAt = System.nanoTime();
    }

    boolean isBroken() {
        return broken;
    }

    void markBroken() {
        broken = true;
    }

    JdbcRun lastRun() {
        return lastRun;
    }

    void setLastRun(JdbcRun run) {
        lastRun = run;
    }

    /** Returns for how long its statements have been running, or 0. */
    long runningNanos() {
        JdbcRun run = lastRun;
        return run == null ? 0 : run.runningNanos();
    }

    /** Marks the session as broken unless the server responds. {@link #closeSocket} ends a patient check. */
    void check(boolean isPatient) {
        int millis = isPatient && socket != null ? MAX_SILENCE_MILLIS : CHECK_SECONDS * 1000;
        attempt(() -> {
            if (!use(millis).isValid(millis / 1000)) {
                markBroken();
            }
        });
    }

    /** Makes a running statement or check fail, if the driver's socket is known. */
    void closeSocket() {
        markBroken();
        if (socket != null) {
            attempt(socket::close);
        }
    }

    /** A pool gets the connection back either as it was, or disconnected. */
    void close() {
        // It repeats, because a driver with several hosts may reconnect and send the statement again.
        while (lastRun != null && !lastRun.hasEnded()) {
            closeSocket();
            lastRun.await(CHECK_SECONDS * 1000);
        }
        if (!broken) {
            attempt(() -> {
                use(CHECK_SECONDS * 1000);
                setAutoCommit(autoCommit);
                use(networkTimeout);
            });
        }
        if (broken) {
            attempt(this::disconnect);
        }
        attempt(connection::close);
    }

    /** No statement may be running; see {@link DriverSocket}. */
    private void disconnect() throws SQLException {
        // A pool that has taken the connection back may have lent it again.
        if (!connection.isClosed()) {
            attempt(() -> connection.abort(Runnable::run));
            attempt(() -> connection.unwrap(Connection.class).abort(Runnable::run));  // Druid does not pass it on
            attempt(() -> connection.unwrap(Connection.class).close());  // H2 does not implement abort
            connection.createStatement().close();  // the failure makes the pool evict the connection
        }
    }

    private void attempt(Step step) {
        try {
            step.run();
        } catch (SQLException | IOException | RuntimeException | AbstractMethodError e) {
            markBroken();
            LOG.debug("A connection is given up: {}", e.toString());
        }
    }
}
