// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/** One request. It is thread-safe and must be closed. After that, methods fail with {@link Status#MISUSE}. */
public final class NativeCall implements AutoCloseable {
    private long handle;
    private Answer answer;
    private Attempt attempt;
    private boolean lostClaim;

    NativeCall(long handle) {
        this.handle = handle;
    }

    /** Returns the answer, or null until the call has ended. */
    public synchronized Answer answer() {
        if (answer == null) {
            byte[] packed = Native.answer(handle());
            answer = packed == null ? null : Answer.unpack(packed);
        }
        return answer;
    }

    /** Returns the attempt, or null if the handler was not asked to run. */
    public synchronized Attempt attempt() {
        if (attempt == null) {
            byte[] packed = Native.attempt(handle());
            attempt = packed == null ? null : Attempt.unpack(packed);
        }
        return attempt;
    }

    /** Returns whether the lease is certainly held; false after {@link #close}. */
    public synchronized boolean holdsLease() {
        return handle != 0 && Native.holdsLease(handle);
    }

    /** Records the handler's result and ends the call. */
    public synchronized void finish(Result result) {
        Native.finish(handle(), result.pack());
    }

    /** Returns the HTTP response that the gateway would send for the answer. */
    public synchronized Response httpResponse() {
        return new Unpacker(Native.httpResponse(handle())).response();
    }

    /** Stores the id of the global transaction in the record. Call it before the first branch starts. */
    public synchronized void joinTransaction(String transactionId) {
        Native.joinTransaction(handle(), new Packer(128).text(transactionId).array());
        attempt = null;
    }

    /**
     * Claims the key in the open transaction. Pass null, and then the result of each returned statement until there is
     * none. Fails with {@link Status#ROLL_BACK} if the transaction must not commit. With {@code canRestart}, the call
     * may then still claim in a new one.
     */
    public synchronized Statement claim(ClaimResult result, boolean canRestart) {
        attempt = null;
        try {
            byte[] packed = Native.claim(handle(), result == null ? null : result.pack(canRestart));
            return packed == null ? null : Statement.unpack(packed);
        } finally {
            lostClaim = answer() != null;
        }
    }

    /** Returns whether {@link #claim} ended the call, so that the handler must not run. */
    public synchronized boolean lostClaim() {
        return lostClaim;
    }

    /** Returns the statement that frees the key in a transaction which commits without a result, or null. */
    public synchronized Statement releaseClaim() {
        byte[] packed = Native.releaseClaim(handle());
        return packed == null ? null : Statement.unpack(packed);
    }

    /**
     * Hands over a success before the commit. Returns the statement to run in the transaction, or null if there is
     * none. Fails with {@link Status#ROLL_BACK} if the transaction must not commit.
     */
    public synchronized Statement prepare(Result result) {
        byte[] packed = Native.prepare(handle(), result.pack());
        return packed == null ? null : Statement.unpack(packed);
    }

    /** Reports how the transaction ended, and ends the call. The failure is the reason for a rollback, or null. */
    public synchronized void endTransaction(Ending ending, Result failure) {
        Native.endTransaction(handle(), ending.ordinal(), failure == null ? null : failure.pack());
    }

    /** Frees the call. One that has not ended gets an unknown outcome. */
    @Override
    public synchronized void close() {
        long open = handle;
        handle = 0;
        if (open != 0) {
            Native.freeCall(open);
        }
    }

    synchronized void finishAsync(Result result) {
        Native.finishAsync(handle(), result.pack());
    }

    synchronized void cancel() {
        if (handle != 0) {
            Native.cancel(handle);
        }
    }

    private long handle() {
        if (handle == 0) {
            throw new NativeException(Status.MISUSE, "closed", "the call has ended and is closed");
        }
        return handle;
    }
}
