// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.nebis.engine.RedisHost.Endpoint;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** One connection. The client's thread queues what arrives, so the engine's wait always ends at its deadline. */
abstract class RedisStream {
    /** Above the replies to one batch of the largest records. */
    private static final long MAX_QUEUED_BYTES = 1L << 29;
    private static final byte[] NOTHING = {};

    /** An empty array marks the end. */
    private final BlockingQueue<byte[]> arrived = new LinkedBlockingQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private ByteBuffer unread = ByteBuffer.wrap(NOTHING);
    private Endpoint endpoint;
    private String user;

    abstract void send(byte[] commands, long timeoutMillis) throws IOException, TimeoutException;

    abstract boolean isOpen();

    /** Does not block. */
    abstract void disconnect();

    /** Call it before another thread gets the stream. */
    final void openedWith(Endpoint server, String login) {
        endpoint = server;
        user = login;
    }

    final Endpoint endpoint() {
        return endpoint;
    }

    /** Returns what {@link Connector#user} returned. */
    final String user() {
        return user;
    }

    final void close() {
        arrived.add(NOTHING);
        disconnect();
    }

    final void deliver(byte[] bytes) {
        if (queuedBytes.addAndGet(bytes.length) > MAX_QUEUED_BYTES) {
            close();
        } else {
            arrived.add(bytes);
        }
    }

    /** Returns up to {@code capacity} bytes, or none after the timeout. */
    final byte[] receive(int capacity, long timeoutMillis) throws EOFException {
        if (!unread.hasRemaining()) {
            byte[] next = poll(timeoutMillis);
            if (next == null && isOpen()) {
                return NOTHING;
            }
            if (next == null || next.length == 0) {
                throw new EOFException("the connection is closed");
            }
            queuedBytes.addAndGet(-next.length);
            unread = ByteBuffer.wrap(next);
        }
        byte[] bytes = new byte[Math.min(capacity, unread.remaining())];
        unread.get(bytes);
        return bytes;
    }

    /** Ignores an interrupt, because the result of an interrupted method must still be stored. */
    private byte[] poll(long timeoutMillis) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return arrived.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
