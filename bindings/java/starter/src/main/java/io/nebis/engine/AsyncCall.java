// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import java.util.concurrent.CompletableFuture;

/**
 * A request for which no thread waits. Its futures complete on the one thread that serves all such calls, so their
 * callbacks must not block. While a future is pending, only {@link #cancel} and {@code holdsLease} may be called.
 */
public final class AsyncCall implements AutoCloseable {
    private final CompletableFuture<Void> claimed = new CompletableFuture<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private final Runnable onClose;
    private volatile NativeCall call;

    AsyncCall(Runnable onClose) {
        this.onClose = onClose;
    }

    /** Completes when the call has its answer or, if that is null, has claimed its key. */
    public CompletableFuture<Void> claimed() {
        return claimed;
    }

    /** Returns the call, to read its answer or attempt. */
    public NativeCall call() {
        return call;
    }

    /** Records the handler's result. The future completes when the call has its answer. */
    public CompletableFuture<Void> finish(Result result) {
        call.finishAsync(result);
        return finished;
    }

    /** Ends a duplicate's wait. {@link #claimed} still completes, possibly with a claim that must be finished. */
    public void cancel() {
        call.cancel();
    }

    @Override
    public void close() {
        call.close();
        onClose.run();
    }

    void begun(NativeCall begun) {
        call = begun;
    }

    void ready() {
        (claimed.isDone() ? finished : claimed).complete(null);
    }
}
