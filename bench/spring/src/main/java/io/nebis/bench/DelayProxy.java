// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A TCP proxy on loopback that makes each round trip longer. As on a network, the delays of pipelined messages overlap.
 * A failure closes the connection, and so reaches the benchmark through the client.
 */
final class DelayProxy implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getByName(HOST));
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private final URI target;
    private final Duration delay;

    DelayProxy(String targetAddress, Duration delay) throws IOException {
        this.target = URI.create("tcp://" + targetAddress);
        this.delay = delay;
        threads.submit(this::accept);
    }

    String address() {
        return HOST + ":" + listener.getLocalPort();
    }

    private Void accept() throws IOException {
        while (true) {
            Socket client = listener.accept();
            threads.submit(() -> relay(client));
        }
    }

    private Void relay(Socket client) throws IOException {
        try (client; Socket server = new Socket(target.getHost(), target.getPort())) {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            threads.submit(() -> forwardDelayed(client.getInputStream(), server.getOutputStream()));
            server.getInputStream().transferTo(client.getOutputStream());
        }
        return null;
    }

    private Void forwardDelayed(InputStream from, OutputStream to) throws IOException {
        byte[] buffer = new byte[65_536];
        try (to) {
            for (int size = from.read(buffer); size >= 0; size = from.read(buffer)) {
                byte[] chunk = Arrays.copyOf(buffer, size);
                sender.schedule(() -> {
                    to.write(chunk);
                    return null;
                }, delay.toNanos(), TimeUnit.NANOSECONDS);
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
        sender.shutdownNow();
    }
}
