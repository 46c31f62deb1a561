// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.engine.Answer;
import io.nebis.engine.Mark;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Outcome;
import io.nebis.engine.foreign.NativeException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The mark on one attempt's record. No write of the attempt becomes durable without it, so a record that has none may
 * run again after a crash. A live attempt knows what it has written, and reads the mark only after a COMMIT whose reply
 * was lost. The transaction that completes the request writes a mark of its own kind, which a further write replaces.
 * For an "external" method, the start of an outside effect counts as a write.
 */
public final class WriteMark {
    private static final Log LOG = LogFactory.getLog(WriteMark.class);

    /** The application's way to the database of the records. */
    public interface RecordDatabase {
        /**
         * Adds the call's mark to the connection's transaction. Returns false if it could not, and the transaction is
         * unharmed. {@code isolation} is that of JDBC, or -1 for the pool's own.
         */
        boolean mark(NativeCall call, Mark mark, Connection connection, int isolation) throws SQLException;
    }

    /** A commit that has begun, and whether the mark is durable only with it. */
    private record Commit(boolean completes, boolean hasMark) { }

    /** Null if there is a guard. */
    private final NativeCall call;
    /** Runs in place of the mark, or is null. */
    private final Runnable guard;
    private final RecordDatabase records;
    /** Null without {@code commitsIn}. */
    private final Completion completion;
    /** The method is "external", and runs with a record. */
    private final boolean coversEffects;
    /** The record certainly has the ordinary mark. */
    private volatile boolean isSet;
    /** Null between commits. A data source may wrap another that is watched too, and so report a commit twice. */
    private volatile Commit commit;
    private volatile boolean needsReading;

    /** Creates the mark of a call. It is not set. The completion may be null. */
    public WriteMark(NativeCall call, RecordDatabase records, Completion completion, boolean isExternal) {
        coversEffects = isExternal && call.attempt().fencingToken() != 0;
        this.call = call;
        this.records = records;
        this.completion = completion;
        guard = null;
    }

    /** Creates a mark that runs the guard before the first write. An IllegalStateException stops that write. */
    WriteMark(Runnable guard) {
        this.guard = guard;
        call = null;
        records = (none, mark, connection, isolation) -> false;
        completion = null;
        coversEffects = false;
    }

    Completion completion() {
        return completion;
    }

    /** Returns whether a further write matters. */
    boolean isNeeded() {
        return (!isSet || completion != null) && (guard != null || !call.closed().isDone());
    }

    /** Returns whether a transaction that has the mark is committing. */
    boolean isInCommit() {
        Commit current = commit;
        return current != null && current.hasMark();
    }

    void beforeWrite() {
        if (completion != null && commit == null && isNeeded()) {
            completion.beforeWrite();
        }
    }

    /** Commits it on Nebis's own connection. */
    void commit() throws SQLException {
        beforeWrite();
        if (isSet || !isNeeded()) {
            return;
        }
        try {
            if (guard != null) {
                guard.run();
            } else {
                call.markWrite();
            }
            isSet = true;
        } catch (IllegalStateException refused) {
            throw new SQLTransactionRollbackException(refused.getMessage(), "40000");
        } catch (NativeException refused) {
            // No retry can run once the request is complete, so the write need not be stopped.
            if (completion == null || completion.progress() != Progress.OVERRUN) {
                throw new SQLTransactionRollbackException("Nebis has stopped a write of an @Idempotent method, because "
                        + refused.getMessage() + ". Retry with the same key.", "40000");
            }
        }
    }

    /** Commits it for an "external" method. Another thread may start an effect even after the attempt has ended. */
    void commitBeforeEffect() throws SQLException {
        if (!coversEffects || isSet && completion == null) {
            return;
        }
        boolean isClosed = call.closed().isDone();
        Answer answer = isClosed ? call.closed().join() : call.answer();
        if (answer == null && !isClosed) {
            commit();
        } else if (!isSet && !isFinal(answer)) {
            throw new SQLTransactionRollbackException("Nebis has stopped an effect of an @Idempotent method, because "
                    + "its attempt has ended without a stored result. Call markEffectStart() before you pass the work "
                    + "to another thread.", "40000");
        }
    }

    private static boolean isFinal(Answer answer) {
        return answer != null && answer.outcome() == Outcome.FRESH && answer.recorded();
    }

    /**
     * Sets it just before a commit. If it returns true, {@link #commitEnded} must follow. {@code hasWrites} is false if
     * the transaction's statements are known to have changed nothing.
     */
    boolean beginCommit(Connection connection, int isolation, boolean hasWrites) throws SQLException {
        if (commit != null || !isNeeded()) {
            return false;
        }
        beforeWrite();
        boolean completes = completion != null && completion.takeCommit(hasWrites);
        Mark kind = completes ? Mark.COMPLETION : Mark.WRITE;
        boolean hasMark = (completes || !isSet) && GlobalWrites.allowMarks()
                && JdbcInquiries.unwatched(() -> records.mark(call, kind, connection, isolation));
        if (!hasMark) {
            commit();
        }
        if (completes && !hasMark && call.attempt().fencingToken() != 0) {
            completion.lacksMark();
        }
        commit = new Commit(completes, hasMark);
        return true;
    }

    void commitEnded(Writes ending) {
        Commit ended = commit;
        if (ended.hasMark()) {
            isSet = !ended.completes() && ending == Writes.COMMITTED;
            needsReading |= ending == Writes.IN_DOUBT;
        }
        if (ended.completes() && ending == Writes.COMMITTED) {
            completion.committed(false);
        }
        commit = null;
    }

    /** Returns what the record says about the commits that had the mark and lost their replies, or null. */
    Mark read() {
        if (!needsReading) {
            return null;
        }
        needsReading = false;
        try {
            Mark found = call.readMark();
            if (found == Mark.COMPLETION) {
                completion.committed(true);
            }
            return found;
        } catch (NativeException unavailable) {
            LOG.warn("The outcome of a COMMIT is unknown, and a retry will read its mark, because "
                    + unavailable.getMessage());
            return null;
        }
    }
}
