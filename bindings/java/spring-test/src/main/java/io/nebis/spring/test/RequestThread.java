// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.declare.IdempotentMethod;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;

/** A thread while it works for an attempt. */
final class RequestThread {
    final Attempt attempt;
    final Thread thread = Thread.currentThread();
    final List<ProbedConnection> connections = new CopyOnWriteArrayList<>();
    /** The innermost first. */
    final Deque<ProtectedCall> calls = new ConcurrentLinkedDeque<>();
    /** Points begin with the first protected call. What comes earlier may be the test's own client or set-up. */
    volatile boolean hasPoints;
    /** What a statement or call does inside has no points of its own. */
    boolean isInProbe;
    /** It is a gRPC or Dubbo server's, and handles a call of the test's client. */
    volatile boolean servesRemoteCall;
    volatile boolean isParked;

    RequestThread(Attempt attempt) {
        this.attempt = attempt;
    }

    /** Returns the protected method at this depth, from 0 for the innermost, or null. */
    IdempotentMethod method(int depth) {
        return calls.stream().skip(depth).findFirst().map(call -> call.method).orElse(null);
    }

    /** A request that waits for its parallel steps reaches no point at which it could be parked. */
    boolean hasStopped() {
        IdempotentMethod method = method(0);
        return isParked || !hasPoints
                || method != null && Methods.hasSteps(method) && thread.getState() != Thread.State.RUNNABLE;
    }
}
