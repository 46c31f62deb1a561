// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/** A TCP proxy in front of a test database on loopback. */
final class Relay implements AutoCloseable {
    enum State { UP, DOWN, HUNG, PAUSED }

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> marked = ConcurrentHashMap.newKeySet();
    private final AtomicReference<Loss> loss = new AtomicReference<>();
    private final Set<Socket> awaitingReply = ConcurrentHashMap.newKeySet();
    private volatile List<String> trips;
    private volatile State state = State.UP;
    private volatile boolean isFull;

    private record Loss(String text, BooleanSupplier applied) { }

    private interface Work {
        void run() throws IOException;
    }

    Relay(String target) throws IOException {
        int port = Integer.parseInt(target.split(":")[1]);
        spawn(() -> {
            while (true) {
                Socket client = listener.accept();
                if (state == State.DOWN || isFull) {
                    client.close();
                    continue;
                }
                Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                spawn(() -> copy(client, server, true));
                spawn(() -> copy(server, client, false));
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** DOWN ends all connections, as a restart does. HUNG drops their bytes, and PAUSED delays them. */
    synchronized void set(State next) throws IOException {
        state = next;
        notifyAll();
        for (Socket socket : next == State.DOWN ? sockets : Set.<Socket>of()) {
            socket.close();
        }
    }

    /** While it is full, it refuses new connections. */
    void setFull(boolean full) {
        isFull = full;
    }

    private synchronized void awaitEndOfPause() throws IOException {
        try {
            while (state == State.PAUSED) {
                wait();
            }
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    /** Ends a connection that has sent the text, instead of the first reply after which the condition holds. */
    void loseReply(String text, BooleanSupplier applied) {
        marked.clear();
        loss.set(new Loss(text, applied));
    }

    /** Returns a list that from now on gets the first bytes of each round trip. */
    List<String> recordTrips() {
        trips = new CopyOnWriteArrayList<>();
        return trips;
    }

    boolean hasLostReply() {
        return loss.get() == null;
    }

    private void copy(Socket from, Socket to, boolean toServer) throws IOException {
        sockets.add(from);
        try (from; to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[65536];
            for (int size; (size = from.getInputStream().read(buffer)) > 0 && state != State.DOWN;) {
                if (!toServer) {
                    awaitingReply.remove(from);
                } else if (awaitingReply.add(to) && trips != null) {
                    trips.add(new String(buffer, 0, size, StandardCharsets.ISO_8859_1));
                }
                Loss next = loss.get();
                if (next != null && toServer
                        && new String(buffer, 0, size, StandardCharsets.ISO_8859_1).contains(next.text())) {
                    marked.add(to);
                }
                if (next != null && marked.contains(from) && next.applied().getAsBoolean()
                        && loss.compareAndSet(next, null)) {
                    return;
                }
                awaitEndOfPause();
                if (state == State.UP) {
                    to.getOutputStream().write(buffer, 0, size);
                }
            }
        }
    }

    private static void spawn(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // A closed socket ends its thread.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        set(State.DOWN);
    }
}
