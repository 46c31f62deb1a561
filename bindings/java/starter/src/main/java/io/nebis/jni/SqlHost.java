// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * SQL connections for a data source with "driver=host-sql". nebis/host.h has the contract.
 *
 * @param <C> a connection
 */
public abstract class SqlHost<C> extends Host {
    private static final int BORROW = 0;
    private static final int RUN = 1;
    private static final int RESUME = 3;
    private static final int STILL_RUNNING = 2;
    private static final Purpose[] PURPOSES = Purpose.values();
    private static final Phase[] PHASES = Phase.values();
    /** A URL in an error message may contain a password. */
    private static final Pattern URL = Pattern.compile("(jdbc:\\w+:)\\S+");

    private final Map<Long, C> borrowed = new ConcurrentHashMap<>();
    private final AtomicLong lastId = new AtomicLong();

    /** What a connection is borrowed for. The order is that of host.h. */
    public enum Purpose { REQUEST, FINISH, RENEWAL, MAINTENANCE }

    /** How statements relate to a transaction. The order is that of host.h. */
    public enum Phase { AUTO_COMMIT, IN_TRANSACTION, ENDS_TRANSACTION }

    /** The result of one statement. A value is null, Long, String or byte[]. */
    public record Reply(List<Object[]> rows, long changed) { }

    /**
     * The results of the statements that succeeded.
     *
     * @param failure of the next statement, or null
     * @param sent false only if that statement certainly did not reach the server
     * @param running the next statement has not been answered yet; only for a host that resumes
     */
    public record Replies(List<Reply> replies, SQLException failure, boolean sent, boolean running) {
        /** The results of statements that have ended. */
        public Replies(List<Reply> replies, SQLException failure, boolean sent) {
            this(replies, failure, sent, false);
        }
    }

    /** Ends {@link #borrow} early while a login goes on. The engine asks again. */
    public static final class StillConnecting extends SQLException {
        private static final long serialVersionUID = 1L;
    }

    protected SqlHost() {
        this(false);
    }

    /** A host that resumes lets its statements go on after the timeout, and overrides {@link #resume}. */
    protected SqlHost(boolean resumes) {
        super(resumes ? "resuming-sql" : "sql");
    }

    /** Returns a connection in auto-commit mode, or null if all stay in use. */
    protected abstract C borrow(Purpose purpose, long timeoutMillis) throws SQLException;

    /** Runs the statements in order, up to the first failure. */
    protected abstract Replies run(C connection, List<Statement> statements, long timeoutMillis);

    /** The same, for a host whose driver must know where transactions begin and end. */
    protected Replies run(C connection, List<Statement> statements, Phase phase, long timeoutMillis) {
        return run(connection, statements, timeoutMillis);
    }

    /** Waits longer for running statements. With a timeout of 0, no further statement starts. */
    protected Replies resume(C connection, long timeoutMillis) {
        throw new UnsupportedOperationException("this host does not resume statements");
    }

    /** Takes a connection back. With {@code discard}, its session must end. */
    protected abstract void giveBack(C connection, boolean discard);

    @Override
    final byte[] call(int function, byte[] arguments) {
        Unpacker in = new Unpacker(arguments);
        if (function == BORROW) {
            return borrowPacked(in);
        }
        if (function == RUN) {
            return pack(runPacked(in));
        }
        if (function == RESUME) {
            return pack(resume(borrowed.get(in.number()), in.number()));
        }
        giveBack(borrowed.remove(in.number()), in.flag());
        return end(new Packer(Long.BYTES), null, false);
    }

    private byte[] borrowPacked(Unpacker in) {
        Packer out = new Packer(2 * Long.BYTES);
        try {
            C connection = borrow(PURPOSES[in.integer()], in.number());
            long id = 0;
            if (connection != null) {
                id = lastId.incrementAndGet();
                borrowed.put(id, connection);
            }
            return end(out.number(id), null, false);
        } catch (StillConnecting e) {
            return out.number(0).number(STILL_RUNNING).array();
        } catch (SQLException failure) {
            return end(out.number(0), failure, false);
        }
    }

    private Replies runPacked(Unpacker in) {
        C connection = borrowed.get(in.number());
        long timeoutMillis = in.number();
        Phase phase = PHASES[in.integer()];
        List<Statement> statements = new ArrayList<>();
        for (int left = in.integer(); left > 0; left--) {
            statements.add(Statement.unpack(in));
        }
        // Replacing the invalid bytes could make two keys equal.
        return in.isLossy() ? new Replies(List.of(), new SQLException("a text is not valid UTF-8", "22021"), false)
                : run(connection, statements, phase, timeoutMillis);
    }

    private static byte[] pack(Replies result) {
        Packer out = new Packer(512).number(result.replies().size());
        for (Reply reply : result.replies()) {
            out.number(reply.rows().size());
            reply.rows().forEach(row -> packRow(out, row));
            out.number(reply.changed());
        }
        return result.running() ? out.number(STILL_RUNNING).array() : end(out, result.failure(), result.sent());
    }

    /** Each value follows its nebis_parameter_type. */
    private static void packRow(Packer out, Object[] row) {
        out.number(row.length);
        for (Object value : row) {
            if (value == null) {
                out.number(0);
            } else if (value instanceof Long number) {
                out.number(1).number(number);
            } else if (value instanceof String text) {
                out.number(2).text(text);
            } else {
                out.number(3).bytes((byte[]) value);
            }
        }
    }

    private static byte[] end(Packer out, SQLException failure, boolean sent) {
        out.flag(failure != null);
        if (failure != null) {
            out.text(failure.getSQLState()).number(failure.getErrorCode())
                    .text(URL.matcher(String.valueOf(failure.getMessage())).replaceAll("$1...")).flag(sent);
        }
        return out.array();
    }
}
