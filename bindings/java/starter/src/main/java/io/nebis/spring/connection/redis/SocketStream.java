// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A blocking socket, with a thread that reads from it. */
final class SocketStream extends RedisStream {
    private static final Logger LOG = LoggerFactory.getLogger(SocketStream.class);
    private static final int READ_BYTES = 16 * 1024;

    private final Socket socket;
    /** The send buffer is empty before each batch, so a write of this size does not block. */
    private final int smallWriteBytes;
    private volatile boolean open = true;

    private SocketStream(Socket socket) throws IOException {
        this.socket = socket;
        smallWriteBytes = socket.getSendBufferSize() / 4;
    }

    static SocketStream start(Socket socket) throws IOException {
        socket.setSoTimeout(0);
        socket.setSoLinger(true, 0);  // otherwise closing a TLS socket waits for a blocked write
        SocketStream stream = new SocketStream(socket);
        Thread reader = new Thread(stream::read, "nebis-redis-reader");
        reader.setDaemon(true);
        reader.start();
        return stream;
    }

    private void read() {
        try {
            InputStream in = socket.getInputStream();
            byte[] buffer = new byte[READ_BYTES];
            for (int size = in.read(buffer); size > 0; size = in.read(buffer)) {
                deliver(Arrays.copyOf(buffer, size));
            }
        } catch (IOException e) {
            LOG.debug("A connection to Redis ended: {}", e.toString());
        } finally {
            close();
        }
    }

    @Override
    void send(byte[] commands, long timeoutMillis) throws IOException, TimeoutException {
        CompletableFuture<Void> written = new CompletableFuture<>();
        if (commands.length > smallWriteBytes) {
            written.orTimeout(timeoutMillis, TimeUnit.MILLISECONDS).exceptionally(late -> {
                close();
                return null;
            });
        }
        boolean interrupted = Thread.interrupted();  // on a virtual thread, an interrupt closes the socket
        try {
            socket.getOutputStream().write(commands);
        } catch (IOException e) {
            if (written.isDone()) {
                throw new TimeoutException();
            }
            throw e;
        } finally {
            written.complete(null);
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    boolean isOpen() {
        return open;
    }

    /** Uses another thread, because closing a TLS socket writes to it, which may block. */
    @Override
    synchronized void disconnect() {
        if (open) {
            open = false;
            Thread closer = new Thread(this::closeSocket, "nebis-redis-close");
            closer.setDaemon(true);
            closer.start();
        }
    }

    private void closeSocket() {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("Closing a connection to Redis failed: {}", e.toString());
        }
    }
}
