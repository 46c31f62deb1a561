// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Callback;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Struct;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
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
     * @param running the next statement has not been answered yet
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

    /** Returns a connection in auto-commit mode, or null if all stay in use. */
    protected abstract C borrow(Purpose purpose, long timeoutMillis) throws SQLException;

    /** Runs the statements in order, up to the first failure. They go on after the timeout. */
    protected abstract Replies run(C connection, List<Statement> statements, Phase phase, long timeoutMillis);

    /** Waits longer for running statements. With a timeout of 0, no further statement starts. */
    protected abstract Replies resume(C connection, long timeoutMillis);

    /** Takes a connection back. With {@code discard}, its session must end. */
    protected abstract void giveBack(C connection, boolean discard);

    @Override
    final void addFunctions(Struct section, Callbacks callbacks) {
        section.set("sql", section.memory().struct(Layout.HOST_SQL)
                .set("borrow", callbacks.add(Callback.BORROW, replying(in -> lend((int) in[1], in[2], in[3]))))
                .set("run", callbacks.add(Callback.RUN,
                        replying(in -> report(start(in[1], in[2], in[3], in[4], in[5]), in[5]))))
                .set("resume", callbacks.add(Callback.RESUME,
                        replying(in -> report(resume(borrowed.get(in[1]), in[2]), in[3]))))
                .set("give_back", callbacks.add(Callback.GIVE_BACK, in -> {
                    giveBack(borrowed.remove(in[1]), in[2] != 0);
                    return 0;
                })));
    }

    /** The last argument is the reply. After an unexpected failure, the statement may have reached the server. */
    private static Callbacks.Body replying(Callbacks.Body body) {
        return in -> {
            try {
                return body.call(in);
            } catch (RuntimeException | Error e) {
                return Api.SQL_FAIL.call(in[in.length - 1], "08006", 0, "the call into Java failed", true);
            }
        };
    }

    private long lend(int purpose, long timeoutMillis, long reply) {
        try {
            C connection = borrow(PURPOSES[purpose], timeoutMillis);
            if (connection != null) {
                long id = lastId.incrementAndGet();
                borrowed.put(id, connection);
                return id;
            }
        } catch (StillConnecting e) {
            Api.SQL_RUNNING.call(reply);
        } catch (SQLException failure) {
            fail(reply, failure, false);
        }
        return 0;
    }

    private Replies start(long connection, long list, long count, long timeoutMillis, long reply) {
        List<Statement> statements = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                statements.add(Statement.at(Memory.read(list, i), SqlHost::decode));
            }
        } catch (UncheckedIOException e) {
            return new Replies(List.of(), new SQLException("a text is not valid UTF-8", "22021"), false);
        }
        return run(borrowed.get(connection), statements, PHASES[(int) Api.SQL_PHASE_OF.call(reply)], timeoutMillis);
    }

    /** Replacing invalid bytes could make two keys equal. */
    private static String decode(byte[] text) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(text)).toString();
        } catch (CharacterCodingException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long report(Replies result, long reply) {
        for (Reply one : result.replies()) {
            one.rows().forEach(row -> Api.SQL_ADD_ROW.call(reply, values(row), row.length));
            Api.SQL_DONE.call(reply, one.changed());
        }
        if (result.running()) {
            Api.SQL_RUNNING.call(reply);
        } else if (result.failure() != null) {
            fail(reply, result.failure(), result.sent());
        }
        return 0;
    }

    private static Memory.Content values(Object[] row) {
        return memory -> {
            Struct first = memory.array(Layout.PARAMETER, row.length);
            for (int i = 0; i < row.length; i++) {
                Statement.write(first.element(i), row[i]);
            }
            return first;
        };
    }

    private static void fail(long reply, SQLException failure, boolean sent) {
        String message = URL.matcher(String.valueOf(failure.getMessage())).replaceAll("$1...").replace('\0', ' ');
        Api.SQL_FAIL.call(reply, failure.getSQLState(), failure.getErrorCode(), message, sent);
    }
}
