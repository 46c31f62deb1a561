// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.engine.Mark;
import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Watches what one attempt writes to the application's databases, including the attempts nested in it. These hold:
 *
 * <ul>
 * <li>Each certain {@link Write} counts as open in its attempt and all its callers until it ends, which it does once.
 * <li>What is known to have committed stays so. Only the record's mark can remove the doubt about a commit.
 * <li>No write becomes durable before the marks of the attempts for which it is an effect.
 * <li>{@link #writes} is NONE only if no write has committed, is in doubt, or can still commit.
 * </ul>
 *
 * <p>A transaction may end on another thread, after the method. So the monitor guards {@code transactions},
 * {@code doubts} and the fields that are not volatile. It also guards the writing of {@code committed} and
 * {@code lacksMark}. The thread that runs the method writes the other volatile fields, and any thread may read them.
 */
public final class Effects implements WriteWatch {
    private static final Log LOG = LogFactory.getLog(Effects.class);
    private static final ThreadLocal<Effects> CURRENT = new ThreadLocal<>();

    volatile WatchedConnection lastSession;
    /** The transactions that have no watched connection. */
    private final Map<Object, Write> transactions = new IdentityHashMap<>(1);
    private final DoubtResolver resolver;
    private final Doubts doubts;
    private final GlobalWrites global = new GlobalWrites(this);
    /** Identifies the outermost running call of {@link #withoutEffect}, or is null. */
    private volatile Object exemption;
    private volatile Effects outer;
    private volatile boolean ignoring;
    private volatile Runnable commitListener;
    /** Keeps another thread from calling a listener that has been removed. */
    private final Lock listening = new ReentrantLock();
    /** Null unless the writes are those of a request outside its steps. It then watches the steps on this thread. */
    private Effects steps;
    /** Null unless the attempt marks its writes. */
    private volatile WriteMark mark;
    private int openWrites;
    private boolean openWritesRollBack;
    private volatile boolean committed;
    private boolean inDoubt;
    /** A COMMIT that had the mark has lost its reply. */
    private boolean inDoubtWithMark;
    /** The record has shown that no such COMMIT went through. */
    private volatile boolean lacksMark;
    private boolean committedTwice;
    private volatile boolean failedTransiently;
    private boolean connectionOpened;

    /** Statements of one transaction, whose end is not known yet. */
    static final class Write implements Doubts.Transaction {
        /** The attempt that ran them, and then its callers. */
        private final List<Effects> attempts;
        private final boolean certain;
        /** The index of the first attempt that was in {@link #withoutEffect}, or the number of attempts. */
        private final int firstExempt;
        private final Object exemption;
        /** For each attempt, whether it had committed a write before these statements. */
        private final List<Boolean> followsCommit;
        private volatile boolean endedExempt;
        /** The text of an uncertain statement does not rule out a write, as with a call of a procedure. */
        private volatile boolean possible;
        /** Null while the transaction is open. */
        private volatile Writes ending;
        /** From this attempt on, a global transaction stands for all the statements. It is -1 before the first. */
        private volatile int firstCovered = -1;
        private volatile String globalId;

        private Write(List<Effects> attempts, boolean certain) {
            this.attempts = attempts;
            this.certain = certain;
            followsCommit = attempts.stream().map(attempt -> attempt.committed).toList();
            firstExempt = (int) attempts.stream().takeWhile(effects -> effects.exemption == null).count();
            exemption = firstExempt < attempts.size() ? attempts.get(firstExempt).exemption : null;
        }

        boolean isBy(Effects effects, boolean isCertain) {
            return attempts.get(0) == effects && certain == isCertain;
        }

        @Override
        public boolean isOpen() {
            return ending == null;
        }

        /** Is called for each statement, with the global transaction whose rollback would undo it, or null. */
        void belongsTo(String id) {
            globalId = id;
            int first = (int) attempts.stream().takeWhile(effects -> !effects.global.covers(id)).count();
            firstCovered = Math.max(firstCovered, first);
        }

        /** Notes one of the statements, if they are not certain. */
        void add(Doubt doubt) {
            possible = possible || doubt.remains(attempts.get(0).resolver.readOnly());
            for (int i = 0; i < attempts.size(); i++) {
                int index = i;
                attempts.get(i).doubts.add(new Doubts.Entry(doubt, isOpen() ? this : null, () -> endingFor(index)));
            }
        }

        /** Tells the attempts for which these statements are an effect that they commit. */
        void announceCommit() {
            for (Effects attempt : affectedAttempts()) {
                Runnable listener = attempt.commitListener;
                if (listener != null) {
                    listener.run();
                }
            }
        }

        /** Returns whether its transaction must not commit once the server has discarded these statements. */
        boolean isGuarded() {
            return !affectedAttempts().isEmpty();
        }

        boolean isEffectOf(WriteMark mark) {
            return affectedAttempts().stream().anyMatch(attempt -> attempt.mark == mark);
        }

        private List<Effects> affectedAttempts() {
            return certain || possible ? unexemptAttempts() : List.of();
        }

        /** Returns the marks that these statements need if they become durable now. */
        Stream<WriteMark> marks() {
            return unexemptAttempts().stream().map(attempt -> attempt.mark).filter(Objects::nonNull);
        }

        private List<Effects> unexemptAttempts() {
            return attempts.subList(0, isExempt() ? firstExempt : attempts.size());
        }

        private boolean isExempt() {
            return exemption != null && attempts.get(firstExempt).exemption == exemption;
        }

        /** Call it once. {@link Writes#NONE} stands for a rollback. */
        void end(Writes how) {
            endedExempt = isExempt();
            ending = how;
            if (how != Writes.NONE && firstCovered >= 0 && firstCovered < affectedAttempts().size()) {
                attempts.get(firstCovered).global.branchCommitted(globalId);
            }
            for (int i = 0; certain && i < attempts.size(); i++) {
                attempts.get(i).ended(endingFor(i), followsCommit.get(i));
            }
        }

        private Writes endingFor(int attempt) {
            boolean isNoEffect = endedExempt && attempt >= firstExempt || attempt >= firstCovered && firstCovered >= 0;
            return isOpen() ? Writes.IN_DOUBT : isNoEffect ? Writes.NONE : ending;
        }
    }

    public Effects(DoubtResolver resolver) {
        this.resolver = resolver;
        doubts = new Doubts(resolver.readOnly());
    }

    /** Returns null if the thread is not watched. */
    static Effects current() {
        return CURRENT.get();
    }

    /** Watches the current thread until {@link #stop}. It may be started again afterwards. */
    public synchronized void start() {
        outer = CURRENT.get();
        openWritesRollBack = false;
        CURRENT.set(this);
    }

    /**
     * Calls the listener before a JDBC transaction commits a write of this attempt, and after a write in auto-commit.
     * Its exception prevents the commit of a transaction. Null removes it.
     */
    public void onCommit(Runnable listener) {
        listening.lock();
        try {
            commitListener = listener;
        } finally {
            listening.unlock();
        }
    }

    /** Runs the guard before the first write becomes durable. An IllegalStateException stops that write. */
    public void guardWrites(Runnable guard) {
        mark = new WriteMark(guard);
    }

    /** Lets writes become durable without the guard, until the result is run. */
    public Runnable liftGuard() {
        WriteMark guard = mark;
        mark = null;
        return () -> mark = guard;
    }

    /** Returns whether this thread is in the call of a step that has left writes in its caller's transaction. */
    public boolean hasOpenWritesOfStep() {
        Effects call = CURRENT.get();
        if (steps == null || call == null || call.outer != steps) {
            return false;
        }
        JdbcInquiries.ask(call.doubts.unsettled().stream().filter(Doubts.Group::isOpen).toList(), resolver);
        return call.hasOpenWrites();
    }

    /** From now on, the writes of steps count only for this attempt's callers. Call it before {@link #start}. */
    public void leaveOutSteps() {
        steps = new Effects(resolver);
    }

    /** This thread calls a step, which lasts until the result is run. */
    public static Runnable enterStep() {
        Effects request = CURRENT.get();
        if (request == null || request.steps == null) {
            return () -> { };
        }
        request.steps.outer = request.outer;
        Effects call = new Effects(request.resolver);
        call.outer = request.steps;
        CURRENT.set(call);
        return () -> CURRENT.set(request);
    }

    /** From now on, no write of this attempt becomes durable without the mark. */
    public void markWrites(WriteMark own) {
        mark = own;
    }

    /** Commits the marks of this attempt and its callers. If it throws, the write must not follow. */
    public void beforeUnseenWrite() {
        try {
            for (WriteMark needed : wrote(false).marks().toList()) {
                needed.commit();
            }
        } catch (SQLException refused) {
            throw new IllegalStateException(refused.getMessage(), refused);
        }
    }

    /** Also marks the "external" attempts that are in {@link #withoutEffect}, which exempts only rows. */
    @Override
    public void beforeOutsideEffect() {
        try {
            for (Effects effects = this; effects != null; effects = effects.outer) {
                if (effects.mark != null) {
                    effects.mark.commitBeforeEffect();
                }
            }
        } catch (SQLException refused) {
            throw new IllegalStateException(refused.getMessage(), refused);
        }
        beforeUnseenWrite();
    }

    /** Any thread may call it. */
    @Override
    public void beforeSeenEffect() {
        listening.lock();
        try {
            if (mark != null) {
                mark.commit();
            }
            if (commitListener != null) {
                commitListener.run();
            }
        } catch (SQLException refused) {
            throw new IllegalStateException(refused.getMessage(), refused);
        } finally {
            listening.unlock();
        }
    }

    /** Commits the marks, if this attempt itself marks its writes. A caller's watch lasts longer. */
    public void beforeUnwatchedCommit() {
        if (mark != null && steps == null) {
            beforeUnseenWrite();
        }
    }

    /** Returns the attempt's global transactions. */
    public GlobalWrites global() {
        return global;
    }

    Effects outer() {
        return outer;
    }

    /** Returns null unless the attempt follows the transaction that completes its request. */
    Completion completion() {
        return mark == null ? null : mark.completion();
    }

    /** Database work of this attempt, and so of its callers, has failed transiently. */
    void failedTransiently() {
        for (Effects effects = this; effects != null && effects.exemption == null; effects = effects.outer) {
            effects.failedTransiently = true;
        }
    }

    boolean needsMark() {
        return mark != null && mark.isNeeded() || outer != null && outer.needsMark();
    }

    ReadOnlyFunctions readOnlyFunctions() {
        return resolver.readOnly();
    }

    /** Open writes still report how they end. */
    public void stop() {
        CURRENT.set(outer);
    }

    /** Returns whether the current thread reports to this object. */
    public boolean watchesThisThread() {
        return CURRENT.get() == this;
    }

    @Override
    public synchronized Writes writes() {
        Writes certain = certainWrites();
        return certain == Writes.NONE && remainingDoubts().findAny().isPresent() ? Writes.POSSIBLE : certain;
    }

    @Override
    public synchronized List<String> doubtfulCalls() {
        return doubts.unknownCalls(remainingDoubts());
    }

    /** Asks the databases about the statements that may have written, unless another one certainly has. */
    @Override
    public void resolveDoubts() {
        JdbcInquiries.ask(decisiveDoubts(), resolver);
    }

    @Override
    public void resolveCommits() {
        Mark found = mark == null ? null : mark.read();
        synchronized (this) {
            lacksMark |= found == Mark.NONE;
            committed |= found == Mark.COMPLETION;
        }
    }

    @Override
    public Progress progress() {
        return completion() == null ? Progress.NOT_DECLARED : completion().progress();
    }

    @Override
    public boolean hasFailedTransiently() {
        return failedTransiently;
    }

    @Override
    public synchronized boolean hasCommittedTwice() {
        return committedTwice;
    }

    /** Returns whether a transaction that has not ended may hold writes of this attempt. */
    public synchronized boolean hasOpenWrites() {
        return openWrites > 0 && !openWritesRollBack || remainingDoubts().anyMatch(Doubts.Entry::isOpen)
                || steps != null && steps.hasOpenWrites();
    }

    /** Runs work whose writes do not count if their transaction both begins to write and ends within it. */
    public void withoutEffect(Runnable work) {
        Object before = exemption;
        exemption = before != null ? before : new Object();
        try {
            work.run();
        } finally {
            exemption = before;
        }
    }

    /** The attempt is about to start work that cannot be watched. If it throws, that work must not start. */
    public void beforeLosingSight() {
        beforeOutsideEffect();
        wrote(true).end(Writes.IN_DOUBT);
    }

    /** The attempt has started such work, which a mark that fails can no longer stop. */
    public void lostSight() {
        if (steps != null) {
            return; // that work is the request's steps
        }
        wrote(true).end(Writes.IN_DOUBT);
        try {
            beforeOutsideEffect();
        } catch (IllegalStateException unmarked) {
            LOG.warn("A method works on another thread, and its record has no mark. A crash now would let it run "
                    + "again.", unmarked);
        }
    }

    /** The caller's transaction is marked for a rollback, which comes only after the attempt has ended. */
    public synchronized void openWritesRollBack() {
        remainingDoubts().filter(Doubts.Entry::isOpen).map(entry -> (WatchedConnection) entry.doubt().session())
                .forEach(WatchedConnection::settleProcedure);
        openWritesRollBack = true;
    }

    /** Runs a write of the attempt's own record, which is no effect. */
    public <T> T ignoring(Supplier<T> write) {
        ignoring = true;
        try {
            return write.get();
        } finally {
            ignoring = false;
        }
    }

    boolean isIgnoring() {
        return ignoring;
    }

    Write wrote(boolean certain) {
        List<Effects> attempts = new ArrayList<>(2);
        for (Effects effects = this; effects != null; effects = effects.outer) {
            attempts.add(effects);
            if (certain) {
                effects.opened();
            }
        }
        return new Write(attempts, certain);
    }

    synchronized void began(Object transaction) {
        transactions.put(transaction, wrote(true));
    }

    synchronized void endTransaction(Object transaction, Writes ending) {
        Write write = transactions.remove(transaction);
        if (write != null) {
            write.end(ending);
        }
    }

    /** Sets whether a watched connection was opened, and returns the previous value. */
    synchronized boolean connectionOpened(boolean opened) {
        boolean before = connectionOpened;
        connectionOpened = opened;
        return before;
    }

    private synchronized Writes certainWrites() {
        if (committed) {
            return Writes.COMMITTED;
        }
        boolean mayHaveCommitted = inDoubt || inDoubtWithMark && !lacksMark;
        boolean mayStillCommit = openWrites > 0 && !openWritesRollBack;
        return mayHaveCommitted || mayStillCommit ? Writes.IN_DOUBT : Writes.NONE;
    }

    private synchronized List<Doubts.Group> decisiveDoubts() {
        return certainWrites() != Writes.NONE ? List.of()
                : doubts.unsettled().stream().filter(group -> !(openWritesRollBack && group.isOpen())).toList();
    }

    private Stream<Doubts.Entry> remainingDoubts() {
        return doubts.remaining().filter(entry -> entry.isOpen() ? !openWritesRollBack : !lacksMark);
    }

    private synchronized void opened() {
        openWrites++;
    }

    private synchronized void ended(Writes ending, boolean followsCommit) {
        openWrites--;
        if (ending == Writes.COMMITTED) {
            committed = true;
            committedTwice |= followsCommit;
            failedTransiently = false;
        } else if (ending == Writes.IN_DOUBT) {
            boolean hasMark = mark != null && mark.isInCommit();
            inDoubtWithMark |= hasMark;
            inDoubt |= !hasMark;
        }
    }
}
