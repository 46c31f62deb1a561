// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Blocking;
import io.nebis.engine.foreign.Callback;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.jni.Header;
import java.util.List;

/** One operation's consumer of a topic or queue; see nebis_consumer in nebis.h. It is thread-safe. */
public final class NativeConsumer {
    /** The application retries and dead-letters failed messages, except during an outage. */
    public static final int OWN_ERROR_HANDLING = 1;
    /** A message whose outcome is unknown is parked. */
    public static final int PARK_UNKNOWN = 2;
    /** The consumer pauses when its handler keeps failing. */
    public static final int PAUSE_ON_OUTAGE = 4;

    /** Decides about the parked copies. */
    public interface Review {
        /** Returns whether to remove the copy. {@code resend} passes it to the listener as the original message. */
        boolean removes(List<Header> headers, Runnable resend);
    }

    /** The dead-letter queue. A thread of the engine calls it. */
    public interface DeadLetters {
        /** Returns whether the listener takes messages. */
        boolean isRunning();

        /** Shows each parked copy to the review. Returns false if the broker fails. */
        boolean review(Review review);
    }

    private final NativeEngine engine;
    private final long handle;
    private final DeadLetters deadLetters;
    /** Null unless the consumer has started. */
    private Callbacks started;
    /** Used only by the engine's thread. */
    private Runnable resendCopy;

    NativeConsumer(NativeEngine engine, long handle, DeadLetters deadLetters) {
        this.engine = engine;
        this.handle = handle;
        this.deadLetters = deadLetters;
    }

    /** Starts the thread that serves parked messages, unless it runs. */
    public void start() {
        Blocking.run(this::startOnce);
    }

    /** Waits for that thread to end. */
    public void stop() {
        Blocking.run(this::stopOnce);
    }

    private synchronized void startOnce() {
        if (started == null) {
            Callbacks callbacks = new Callbacks();
            Memory.Content functions = memory -> memory.struct(Layout.DEAD_LETTERS)
                    .set("is_running", callbacks.add(Callback.IS_RUNNING, in -> deadLetters.isRunning() ? 1 : 0))
                    .set("review", callbacks.add(Callback.REVIEW, in -> review(in[1]) ? 1 : 0))
                    .set("resend", callbacks.add(Callback.RESEND, in -> {
                        resendCopy.run();
                        return 0;
                    }));
            engine.use(_ -> Api.START_CONSUMER.check(handle, functions));
            started = callbacks;
        }
    }

    private synchronized void stopOnce() {
        if (started != null && !engine.isClosed()) {
            engine.use(_ -> Api.STOP_CONSUMER.call(handle));
            started.close();
            started = null;
        }
    }

    /** Decides whether the request's message may run now. */
    public NativeDelivery admit(Request request) {
        return new NativeDelivery(engine.useBlocking(_ -> Api.ADMIT.check(handle, request)));
    }

    private boolean review(long review) {
        return deadLetters.review((headers, resend) -> {
            resendCopy = resend;
            try (Memory memory = new Memory()) {
                long list = memory.struct(Layout.RESPONSE).setHeaders("headers", headers).array("headers");
                return Api.REVIEW_COPY.test(review, list, headers.size());
            } finally {
                resendCopy = null;
            }
        });
    }
}
