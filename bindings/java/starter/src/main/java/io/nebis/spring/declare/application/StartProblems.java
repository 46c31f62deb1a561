// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.application;

import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.NebisStartupException;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Collects the refusals of a start, so that one error lists them all. */
public final class StartProblems {
    private final Map<String, RuntimeException> byMessage = new TreeMap<>();
    private boolean isReported;

    /** Notes the check's refusal. An outage of the store is thrown, because each further check would wait for it. */
    public void check(Runnable check) {
        try {
            check.run();
        } catch (IdempotentException | NebisStartupException refusal) {
            if (refusal.getCause() instanceof NativeException cause && cause.status() == Status.UNAVAILABLE) {
                throw refusal;
            }
            add(refusal);
        }
    }

    /** Throws it if the start is over, as for a bean that is created later. */
    public synchronized void add(RuntimeException refusal) {
        if (isReported) {
            throw refusal;
        }
        byMessage.put(refusal.getMessage(), refusal);
    }

    public synchronized boolean isEmpty() {
        return byMessage.isEmpty();
    }

    /** Ends the start, and throws if anything was refused. */
    public synchronized void report() {
        isReported = true;
        if (byMessage.size() == 1) {
            throw byMessage.values().iterator().next();
        }
        if (!byMessage.isEmpty()) {
            throw new NebisStartupException(byMessage.values().stream()
                    .map(one -> one instanceof NebisStartupException own ? own.problem() : one.getMessage())
                    .collect(Collectors.joining("\n- ", "Nebis has found these problems:\n- ", "")), remedies());
        }
    }

    private String remedies() {
        String remedies = byMessage.values().stream().filter(NebisStartupException.class::isInstance)
                .flatMap(one -> ((NebisStartupException) one).remedy().lines()).distinct()
                .collect(Collectors.joining("\n"));
        return remedies.isEmpty() ? "Correct each of them." : remedies;
    }
}
