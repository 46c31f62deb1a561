// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Blocking;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Attempt;
import io.nebis.jni.Response;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** One request. It is thread-safe and must be closed. After that, methods fail with {@link Status#MISUSE}. */
public final class NativeCall implements AutoCloseable {
    /** Not a monitor; see {@link Blocking}. */
    private final Lock lock = new ReentrantLock();
    private final CompletableFuture<Answer> closed = new CompletableFuture<>();
    private long handle;
    private Answer answer;
    private Attempt attempt;
    private volatile boolean lostClaim;
    /** The steps that are being claimed. They use the handle without the lock. */
    private int claimingSteps;
    private boolean closeWanted;
    /** A non-blocking call has been given its result. Its answer arrives later, on another thread. */
    private boolean hasResult;

    NativeCall(long handle) {
        this.handle = handle;
    }

    /** Returns the answer, or null until the call has ended. */
    public Answer answer() {
        return locked(() -> {
            if (answer == null) {
                Struct ended = Layout.ANSWER.at(Api.GET_ANSWER.call(handle()));
                answer = ended == null ? null : Answer.read(ended);
            }
            return answer;
        });
    }

    /** Returns the attempt, or null if the handler was not asked to run. */
    public Attempt attempt() {
        return locked(() -> {
            if (attempt == null && running() instanceof Struct running) {
                attempt = new Attempt(running.text("key"), running.text("trace_id"), running.text("transaction_id"),
                        running.number("fencing_token"), running.integer("number"));
            }
            return attempt;
        });
    }

    /** Returns the id for tracing of the attempt's request. It is empty if the call has no attempt. */
    public String requestId() {
        return locked(() -> running() instanceof Struct running ? running.text("request_id") : "");
    }

    /** Returns the key that the running attempt sends to another system. */
    public String providerKey() {
        return locked(() -> Api.PROVIDER_KEY.text(handle()));
    }

    /** Returns whether the lease is certainly held; false after {@link #close}. */
    public boolean holdsLease() {
        return locked(() -> handle != 0 && Api.HOLDS_LEASE.test(handle));
    }

    /** Records the handler's result and ends the call. */
    public void finish(Result result) {
        runBlocking(() -> Api.FINISH.check(handle(), result));
    }

    /** Returns the HTTP response that the gateway would send for the answer. */
    public Response httpResponse() {
        return locked(() -> Layout.RESPONSE.at(Api.HTTP_RESPONSE.check(handle())).toResponse());
    }

    /** Stores the id of the global transaction in the record. Call it before the first branch starts. */
    public void joinTransaction(String transactionId) {
        runBlocking(() -> {
            Api.JOIN_TRANSACTION.check(handle(), transactionId);
            attempt = null;
        });
    }

    /**
     * Claims the key in the open transaction. Pass null, and then the result of each returned statement until there is
     * none. Fails with {@link Status#ROLL_BACK} if the transaction must not commit. With {@code canRestart}, the call
     * may then still claim in a new one.
     */
    public Statement claim(ClaimResult result, boolean canRestart) {
        try {
            return statementFrom(() -> {
                attempt = null;
                return Api.CLAIM.check(handle(), result == null ? null : result.content(canRestart));
            });
        } finally {
            lostClaim = answer() != null;
        }
    }

    /** Returns whether {@link #claim} ended the call, so that the handler must not run. */
    public boolean lostClaim() {
        return lostClaim;
    }

    /** Returns the statement that frees the key in a transaction which commits without a result, or null. */
    public Statement releaseClaim() {
        return statementFrom(() -> Api.RELEASE_CLAIM.check(handle()));
    }

    /**
     * Hands over a success before the commit. Returns the statement to run in the transaction, or null if there is
     * none. Fails with {@link Status#ROLL_BACK} if the transaction must not commit.
     */
    public Statement prepare(Result result) {
        return statementFrom(() -> Api.PREPARE.check(handle(), result));
    }

    /** {@link #prepare} in atomic mode, where it waits for no server. */
    public Statement prepareAtomic(Result result) {
        return locked(() -> Statement.at(Api.PREPARE.check(handle(), result)));
    }

    /** Ends an atomic call whose transaction has committed its record. That waits for no server. */
    public void committedAtomic() {
        runLocked(() -> Api.END_TRANSACTION.check(handle(), Ending.COMMITTED, null));
    }

    /** Says that the effects of an atomic call commit without its record. Then end the call with {@link #finish}. */
    public void leaveTransaction() {
        runBlocking(() -> Api.LEAVE_TRANSACTION.check(handle()));
    }

    /** Says that a request with steps runs again after a rollback. Its finished steps are then replayed. */
    public void repeatTransaction() {
        runLocked(() -> Api.REPEAT_TRANSACTION.check(handle()));
    }

    /** Commits the mark of a request that {@link Request#marksWrites}. If that fails, the write must not follow. */
    public void markWrite() {
        runBlocking(() -> Api.MARK_WRITE.check(handle()));
    }

    /** Returns that mark as a statement which must change one row, or null if the call needs none. */
    public Statement markStatement(String dialect) {
        return markStatement(dialect, Mark.WRITE);
    }

    /** The same for either kind of mark. */
    public Statement markStatement(String dialect, Mark mark) {
        Api function = mark == Mark.COMPLETION ? Api.COMPLETION_STATEMENT : Api.MARK_STATEMENT;
        return locked(() -> Statement.at(function.check(handle(), dialect)));
    }

    /** Waits until the transaction that ran such a statement has ended, and returns the record's mark. */
    public Mark readMark() {
        return Mark.values()[locked(() -> Blocking.call(() -> Api.READ_MARK.check(handle()))).intValue()];
    }

    /** Reports how the transaction ended, and ends the call. The failure is the reason for a rollback, or null. */
    public void endTransaction(Ending ending, Result failure) {
        runBlocking(() -> Api.END_TRANSACTION.check(handle(), ending, failure));
    }

    /** Tells a request about one of its steps. It does nothing once the request has ended. */
    public void reportStep(int stepId, StepReport report) {
        try {
            runLocked(() -> Api.REPORT_STEP.check(handle(), stepId, report));
        } catch (NativeException e) {
            if (e.status() != Status.MISUSE) {
                throw e;
            }
        }
    }

    /** Stores that a request with steps has an effect outside them. If that fails, the effect must not follow. */
    public void markOwnEffect() {
        runBlocking(() -> Api.REPORT_STEP.check(handle(), 0, StepReport.BEFORE_OWN_EFFECT));
    }

    /** Returns false if none of a request's steps can have had an effect. */
    public boolean hasStepEffects() {
        return locked(() -> handle == 0 || Api.HAS_STEP_EFFECTS.test(handle));
    }

    /** Returns whether a step whose replayed success cannot be used runs when it is called again. */
    public boolean allowSecondRun(int stepId) {
        return locked(() -> handle != 0 && Api.ALLOW_SECOND_RUN.test(handle, stepId));
    }

    /** Lets an abandoned request start steps, and end, without a replay of its finished steps. */
    public void beginUndo() {
        runBlocking(() -> Api.BEGIN_UNDO.check(handle()));
    }

    /** Completes with the answer when the call is freed, or with null if none was read. Callbacks must not block. */
    public CompletableFuture<Answer> closed() {
        return closed;
    }

    /** Frees the call. One that has not ended gets an unknown outcome. */
    @Override
    public void close() {
        runLocked(() -> {
            closeWanted = true;
            if (claimingSteps > 0) {
                return;
            }
            long open = handle;
            handle = 0;
            if (open != 0 && answer != null) {
                Api.FREE_CALL.call(open);
            } else if (open != 0) {
                Blocking.run(() -> Api.FREE_CALL.call(open));
            }
            closed.complete(answer);
        });
    }

    <T> T asParent(LongFunction<T> claimStep) {
        long open = locked(() -> {
            long valid = handle();
            claimingSteps++;
            return valid;
        });
        try {
            return claimStep.apply(open);
        } finally {
            runLocked(() -> {
                if (--claimingSteps == 0 && closeWanted) {
                    close();
                }
            });
        }
    }

    void finishAsync(Result result) {
        runLocked(() -> {
            Api.FINISH_ASYNC.check(handle(), result);
            hasResult = true;
        });
    }

    void simulateCrash() {
        runLocked(() -> {
            if (handle != 0 && !hasResult && answer() == null) {
                Blocking.run(() -> Api.SIMULATE_CRASH.check(handle));
            }
        });
    }

    void cancel() {
        runLocked(() -> {
            if (handle != 0) {
                Api.CANCEL.call(handle);
            }
        });
    }

    private Struct running() {
        return Layout.ATTEMPT.at(Api.GET_ATTEMPT.call(handle()));
    }

    private Statement statementFrom(Supplier<Long> function) {
        return locked(() -> Statement.at(Blocking.call(function)));
    }

    private void runBlocking(Runnable function) {
        runLocked(() -> Blocking.run(function));
    }

    private void runLocked(Runnable action) {
        locked(() -> {
            action.run();
            return null;
        });
    }

    private <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }

    private long handle() {
        if (handle == 0) {
            throw new NativeException(Status.MISUSE, "closed", "the call has ended and is closed");
        }
        return handle;
    }
}
