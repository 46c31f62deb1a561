// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.engine.NativeCall;
import io.nebis.engine.SimulatedCrash;
import io.nebis.spring.declare.IdempotentMethod;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

/** One sending of the request, with the faults that it must meet. It is thread-safe. */
final class Attempt {
    final List<RequestThread> threads = new CopyOnWriteArrayList<>();
    final List<ProtectedCall> calls = new CopyOnWriteArrayList<>();
    final List<NativeCall> sessionRecords = new CopyOnWriteArrayList<>();
    /** The protected methods that ran meanwhile on threads which the test does not follow. */
    final Set<String> unfollowed = ConcurrentHashMap.newKeySet();
    /** The calls into clients whose own requests the test does not see. */
    final Set<String> opaqueCalls = ConcurrentHashMap.newKeySet();
    final CountDownLatch clients;
    /** Why the request cannot be tested, or null. */
    volatile String unsupported;
    volatile Throwable clientFailure;
    volatile Response response = Response.NONE;
    volatile boolean hasCommitted;
    /** Null unless the copies of the request must keep pace with each other. */
    volatile Lockstep lockstep;
    volatile boolean hasParallelSteps;
    private final List<Point> points = new ArrayList<>();
    private final Map<String, Integer> visits = new HashMap<>();
    private final Deque<Point.Fault> pending;
    private final CompletableFuture<Void> unwinding = new CompletableFuture<>();
    private volatile boolean isDead;

    Attempt(List<Point.Fault> faults, int copies) {
        pending = new ArrayDeque<>(faults);
        clients = new CountDownLatch(copies);
    }

    /** Notes a point, and returns whether the request must fail there. */
    synchronized boolean reach(Point.Kind kind, String subject, String line, String site, IdempotentMethod owner) {
        if (isDead) {
            return false;
        }
        Point point = new Point(kind, subject, line, site, visits.merge(site, 1, Integer::sum), owner);
        points.add(point);
        if (pending.isEmpty() || !pending.peek().point().isSameAs(point)) {
            return false;
        }
        isDead = pending.pop().dies();
        return !isDead;
    }

    /** A dead attempt's thread stays here until the verdict, so none of its catch or finally blocks runs before it. */
    void stopIfDead(RequestThread thread) {
        if (isDead) {
            thread.isParked = true;
            unwinding.join();
            throw new SimulatedDeath();
        }
    }

    /** Ends the stopped threads' database sessions, for which others may wait. Returns whether all stopped. */
    boolean disconnect() {
        List<RequestThread> all = List.copyOf(threads);
        List<RequestThread> stopped = all.stream().filter(RequestThread::hasStopped).toList();
        stopped.stream().filter(thread -> thread.hasPoints)
                .forEach(thread -> thread.connections.forEach(ProbedConnection::kill));
        return stopped.size() == all.size();
    }

    void endLeases() {
        calls.stream().filter(ProtectedCall::isOpen).forEach(open -> SimulatedCrash.kill(open.call));
        sessionRecords.forEach(SimulatedCrash::kill);
    }

    /** Wakes the threads of a dead attempt. An attempt that still runs meets no more faults. */
    synchronized void unwind() {
        pending.clear();
        unwinding.complete(null);
    }

    boolean isUnwinding() {
        return unwinding.isDone();
    }

    boolean isDead() {
        return isDead;
    }

    boolean hasEnded() {
        return clients.getCount() == 0 && threads.isEmpty();
    }

    synchronized boolean hasMetAllFaults() {
        return pending.isEmpty();
    }

    synchronized List<Point> points() {
        return List.copyOf(points);
    }

    boolean owns(NativeCall call) {
        return calls.stream().anyMatch(one -> one.call == call);
    }
}
