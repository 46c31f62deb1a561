// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import io.nebis.engine.SqlHost.Purpose;
import io.nebis.engine.SqlHost.StillConnecting;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections that the engine holds. One is always kept, so that requests and renewals continue while the
 * application's pool is full. A borrower never waits in that pool: it takes the first connection that another thread
 * opens or gives back. The monitor guards all fields, and no JDBC method is called while it is held.
 */
final class JdbcSessions {
    private static final Logger LOG = LoggerFactory.getLogger(JdbcSessions.class);
    /** The last one is only for renewals. */
    private static final int MAX_SESSIONS = 8;
    /** Includes the connections that are being opened or closed, which may hang. */
    private static final int MAX_CONNECTIONS = 32;
    private static final long TICK = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int TICKS_PER_USER_CHECK = 10;
    private static final long CHECK_AFTER_IDLE = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long CLOSE_AFTER_IDLE = TimeUnit.MINUTES.toNanos(1);
    private static final long SLOW_CONNECT = TimeUnit.SECONDS.toNanos(2);
    /** While maintenance waits for a full pool, it occupies an engine thread that a renewal may need. */
    private static final long MAX_MAINTENANCE_WAIT = TimeUnit.SECONDS.toNanos(1);
    /** A little later, the engine asks the server on another connection what it is doing. */
    private static final long SLOW_STATEMENT = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long STALL = TimeUnit.SECONDS.toNanos(2);
    private static final long MAX_CLOSE_WAIT = TimeUnit.SECONDS.toNanos(2);

    private final Connector connector;
    private final Executor threads;
    private final Semaphore stopUpkeep = new Semaphore(0);
    /** All sessions, the oldest first. */
    private final List<JdbcSession> held = new ArrayList<>();
    /** The most recently used first. */
    private final Deque<JdbcSession> idle = new ArrayDeque<>();
    private final Set<JdbcSession> inMaintenance = new HashSet<>();
    private final List<Borrower> waiting = new ArrayList<>();
    /** The sessions that are being checked, and since when. */
    private final Map<JdbcSession, Long> checks = new HashMap<>();
    private int opening;
    private int closing;
    /** When connecting last started or failed. */
    private long attemptedAt;
    /** Null unless the last attempt to connect failed. */
    private SQLException connectFailure;
    private boolean servesRequests;
    private boolean closed;
    /** The connector's user. It is read without the monitor. */
    private volatile String user;

    private static final class Borrower {
        private final Purpose purpose;
        private JdbcSession session;

        Borrower(Purpose purpose) {
            this.purpose = purpose;
        }
    }

    JdbcSessions(Connector connector, Executor threads) {
        this.connector = connector;
        this.threads = threads;
        readUser();
        threads.execute(this::upkeep);
    }

    /** Returns null if all connections stay in use. For a server that is slow, the engine decides how long to wait. */
    synchronized JdbcSession borrow(Purpose purpose, long timeoutMillis) throws SQLException {
        long timeout = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        servesRequests |= purpose != Purpose.MAINTENANCE;
        if (servesRequests && mustLeaveOne(purpose)) {
            timeout = Math.min(timeout, MAX_MAINTENANCE_WAIT);
        }
        SQLException earlier = connectFailure;
        Borrower borrower = new Borrower(purpose);
        waiting.add(borrower);
        waiting.sort(Comparator.comparing(other -> other.purpose != Purpose.RENEWAL));
        BooleanSupplier hasEnded = () -> borrower.session != null || closed
                || held.isEmpty() && connectFailure != null && connectFailure != earlier;
        long deadline = System.nanoTime() + timeout;
        try {
            dispatch();
            for (long left = timeout; left > 0 && !hasEnded.getAsBoolean(); left = deadline - System.nanoTime()) {
                if (left < timeout && purpose != Purpose.MAINTENANCE && !isPoolFull()) {
                    throw new StillConnecting();
                }
                await(Math.min(left, SLOW_STATEMENT), hasEnded);
            }
        } finally {
            waiting.remove(borrower);
        }
        if (borrower.session != null || isPoolFull()) {
            return borrower.session;
        }
        throw connectFailure != null ? connectFailure
                : new SQLException(closed ? "the engine is closed" : "no connection in time", "08001");
    }

    /** If a statement hangs too, the server is at fault, and a larger pool would not help. */
    private boolean isPoolFull() {
        return !closed && held.size() > checks.size() && !hasStatementOlderThan(SLOW_STATEMENT);
    }

    synchronized void giveBack(JdbcSession session) {
        inMaintenance.remove(session);
        if (closed || session.isBroken() || isReplaced(session)) {
            drop(session);
        } else {
            session.markUsed();
            idle.push(session);
        }
        dispatch();
    }

    /**
     * Waits briefly, so that the pool has its connections back before it closes. That includes those that are being
     * opened: a thread that DBCP has woken for a returned connection waits forever if the pool closes first.
     */
    synchronized void close() {
        closed = true;
        stopUpkeep.release();
        List.copyOf(idle).forEach(this::drop);
        if (!connector.pooled()) {
            endChecks();
        }
        notifyAll();
        await(MAX_CLOSE_WAIT, () -> held.isEmpty() && opening == 0 && closing == 0);
    }

    /** Lends idle sessions, gets more for the remaining borrowers, and closes those that are not needed. */
    private void dispatch() {
        if (closed) {
            return;
        }
        if (waiting.removeIf(this::lend)) {
            notifyAll();
        }
        int overdue = overdueChecks();
        int wanted = waiting.size() - (checks.size() - overdue);
        for (; wanted > 0 && !idle.isEmpty() && idle.peek().idleNanos() > CHECK_AFTER_IDLE; wanted--) {
            JdbcSession session = idle.peek();
            threads.execute(() -> check(session));
            checks.put(idle.pop(), System.nanoTime());
        }
        boolean needsReplacement = overdue > 0
                || (held.isEmpty() ? connector.pooled() && servesRequests : isOld(newest()));
        if (mayConnect(Math.max(wanted, needsReplacement ? 1 : 0), held.size() - overdue)) {
            threads.execute(this::connect);
            opening++;
            attemptedAt = System.nanoTime();
        }
        for (int i = 0; i < held.size() && waiting.isEmpty() && usableForRequests() > 1; i++) {
            JdbcSession session = held.get(i);
            if (idle.contains(session)
                    && (returnsIdle() || isReplaced(session) || session.idleNanos() > CLOSE_AFTER_IDLE)) {
                drop(session);
            }
        }
    }

    private boolean lend(Borrower borrower) {
        if (idle.isEmpty() || idle.peek().idleNanos() > CHECK_AFTER_IDLE
                || borrower.purpose != Purpose.RENEWAL && held.size() - idle.size() >= MAX_SESSIONS - 1
                || mustLeaveOne(borrower.purpose) && usableForRequests() == 1) {
            return false;
        }
        borrower.session = idle.pop();
        if (borrower.purpose == Purpose.MAINTENANCE) {
            inMaintenance.add(borrower.session);
        }
        return true;
    }

    private boolean mustLeaveOne(Purpose purpose) {
        return purpose == Purpose.MAINTENANCE && connector.pooled();
    }

    private int usableForRequests() {
        return held.size() - inMaintenance.size();
    }

    private JdbcSession newest() {
        return held.get(held.size() - 1);
    }

    private boolean hasStatementOlderThan(long nanos) {
        for (JdbcSession session : held) {
            if (session.runningNanos() > nanos) {
                return true;
            }
        }
        return false;
    }

    /** A slow server soon exhausts the application's pool, and the engine needs a spare connection to watch it. */
    private boolean returnsIdle() {
        return connector.pooled() && !hasStatementOlderThan(SLOW_STATEMENT);
    }

    private boolean isOld(JdbcSession session) {
        if (!Objects.equals(session.user(), user)) {
            return true;
        }
        if (connector.pooled()) {
            return session.ageNanos() > connector.lifetime().toNanos() && returnsIdle();
        }
        // An old primary may still answer after a switchover, so the spare must be a new connection. But its
        // commits never end, so a connection on which one has just ended is as good as new.
        return session.ageNanos() > connector.lifetime().toNanos()
                || session.unprovenNanos() > STALL && hasStatementOlderThan(STALL);
    }

    private boolean isReplaced(JdbcSession session) {
        return isOld(session) && session != newest() && usableForRequests() > 1;
    }

    private boolean mayConnect(int wanted, int alive) {
        long pause = System.nanoTime() - attemptedAt;
        // An attempt that hangs must not prevent all later ones.
        int expected = pause > SLOW_CONNECT && !connector.pooled() ? 0 : opening;
        boolean urgent = alive == 0 && !waiting.isEmpty();
        return wanted > expected && alive + expected < MAX_SESSIONS
                && held.size() + opening + closing < MAX_CONNECTIONS
                && (connectFailure == null || pause > (urgent ? TICK : SLOW_CONNECT));
    }

    private void connect() {
        JdbcSession session = null;
        SQLException failure = null;
        try {
            String openedAs = user;
            session = new JdbcSession(connector.open().call(), openedAs);
        } catch (Exception | Error e) {
            failure = asSqlException(e);
        }
        synchronized (this) {
            opening--;
            connectFailure = failure;
            if (session == null) {
                attemptedAt = System.nanoTime();
                notifyAll();
            } else {
                if (overdueChecks() > 0 && !connector.pooled()) {
                    endChecks();
                    dropUnchecked();
                }
                held.add(session);
                if (held.size() > MAX_SESSIONS) {
                    drop(session);
                } else {
                    giveBack(session);
                }
            }
        }
    }

    /** Pools and reflection wrap the driver's exception. */
    private static SQLException asSqlException(Throwable failure) {
        if (failure instanceof SQLException sql && sql.getSQLState() != null) {
            return sql;
        }
        return failure.getCause() != null ? asSqlException(failure.getCause())
                : new SQLException(failure.toString(), "08001");
    }

    /**
     * The network may only have paused, and a full server would give no other connection. So the check goes on until a
     * replacement exists, unless that needs this session's place in the application's pool.
     */
    private void check(JdbcSession session) {
        session.check(!connector.pooled());
        synchronized (this) {
            if (checks.remove(session) == null) {
                drop(session);
                return;
            }
            if (session.isBroken()) {
                dropUnchecked();
            }
            giveBack(session);
        }
    }

    private int overdueChecks() {
        int overdue = 0;
        for (long since : checks.values()) {
            overdue += System.nanoTime() - since > SLOW_CONNECT ? 1 : 0;
        }
        return overdue;
    }

    private void endChecks() {
        for (JdbcSession session : checks.keySet()) {
            held.remove(session);
            threads.execute(session::closeSocket);
        }
        checks.clear();
    }

    /** After a restart or a failover the others are dead too, and each check may take seconds. */
    private void dropUnchecked() {
        idle.stream().filter(other -> other.idleNanos() > CHECK_AFTER_IDLE).toList().forEach(this::drop);
    }

    private void drop(JdbcSession session) {
        held.remove(session);
        idle.remove(session);
        threads.execute(() -> {
            session.close();
            synchronized (this) {
                closing--;
                notifyAll();
            }
        });
        closing++;
    }

    private void upkeep() {
        try {
            for (long tick = 1; !stopUpkeep.tryAcquire(TICK, TimeUnit.NANOSECONDS); tick++) {
                if (tick % TICKS_PER_USER_CHECK == 0) {
                    readUser();
                }
                synchronized (this) {
                    dispatch();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void readUser() {
        try {
            user = connector.user().get();
        } catch (RuntimeException e) {  // a pool may be in the middle of its replacement
            LOG.debug("The user of the pool could not be read: {}", e.getClass().getName());
        }
    }

    /** An interrupt does not end the wait, because a caller's thread may be sending the requests of other callers. */
    private void await(long nanos, BooleanSupplier condition) {
        long deadline = System.nanoTime() + nanos;
        boolean interrupted = false;
        for (long left = nanos; left > 0 && !condition.getAsBoolean(); left = deadline - System.nanoTime()) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
