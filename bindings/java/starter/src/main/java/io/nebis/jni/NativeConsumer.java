// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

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
    private long started;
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
        if (started == 0) {
            started = engine.use(unused -> Native.startConsumer(handle, this));
        }
    }

    private synchronized void stopOnce() {
        if (started != 0 && !engine.isClosed()) {
            started = engine.use(unused -> {
                Native.stopConsumer(handle, started);
                return 0L;
            });
        }
    }

    /** Decides whether the request's message may run now. */
    public NativeDelivery admit(Request request) {
        byte[] packed = request.pack();
        return new NativeDelivery(engine.useBlocking(unused -> Native.admit(handle, packed)));
    }

    // jni/consumers.cpp calls the methods below.

    boolean isRunning() {
        return deadLetters.isRunning();
    }

    boolean review(long review) {
        return deadLetters.review((headers, resend) -> {
            resendCopy = resend;
            try {
                return Native.reviewCopy(review, new Packer(1024).headers(headers).array());
            } finally {
                resendCopy = null;
            }
        });
    }

    boolean resend() {
        resendCopy.run();
        return true;
    }
}
