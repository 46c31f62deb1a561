// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Holds back the error of an independent Mono step until those that run beside it have ended. Otherwise {@code zip}
 * and {@code flatMap} would cancel them, and so interrupt every attempt. It is thread-safe.
 */
public final class ParallelSteps {
    private final Set<Integer> running = new HashSet<>();
    /** Errors are released in the order of the calls, so that each attempt sees the same one first. */
    private final SortedMap<Integer, Runnable> held = new TreeMap<>();
    private int calls;

    /** Returns the number of a new call. */
    public synchronized int enter() {
        running.add(++calls);
        return calls;
    }

    /** Runs {@code deliver} once no other step is running. */
    public void hold(int call, Runnable deliver) {
        synchronized (this) {
            if (running.remove(call)) {
                held.put(call, deliver);
            }
        }
        takeDue().forEach(Runnable::run);
    }

    /** Returns false once the call's error is released, even if another one then reaches the subscriber first. */
    public synchronized boolean isPending(int call) {
        return running.contains(call) || held.containsKey(call);
    }

    public void leave(int call) {
        synchronized (this) {
            running.remove(call);
            held.remove(call);
        }
        takeDue().forEach(Runnable::run);
    }

    private synchronized List<Runnable> takeDue() {
        if (!running.isEmpty()) {
            return List.of();
        }
        List<Runnable> due = List.copyOf(held.values());
        held.clear();
        return due;
    }
}
