// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.spring.support.Causes;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** What one attempt of a request has received from its steps. It is thread-safe. */
public final class CalledSteps {
    private record Failure(int stepId, boolean refusal) { }

    private final Map<Throwable, Failure> failures = Collections.synchronizedMap(new IdentityHashMap<>(2));
    /** The refusals that an operator has decided, and what the request's caller gets for each. */
    private final Map<Throwable, Throwable> settled = Collections.synchronizedMap(new IdentityHashMap<>(0));
    private final ParallelSteps parallel = new ParallelSteps();
    private volatile boolean replayed;
    private volatile StepTransaction transaction = StepTransaction.NONE;

    public void runIn(StepTransaction own) {
        transaction = own;
    }

    public StepTransaction transaction() {
        return transaction;
    }

    /** A {@code refusal} ends the request too, unless that catches it. */
    public void failed(Throwable failure, int stepId, boolean refusal) {
        failures.put(failure, new Failure(stepId, refusal));
    }

    void settled(Throwable refusal, Throwable forCaller) {
        failures.put(forCaller, failures.get(refusal));
        settled.put(refusal, forCaller);
    }

    /** Returns whether an operator has decided this refusal. */
    public boolean isSettled(Throwable failure) {
        return settled.containsKey(failure);
    }

    /** Returns what the request's caller gets for an exception that its method lets out. */
    public Throwable forCaller(Throwable failure) {
        return settled.getOrDefault(failure, failure);
    }

    public boolean threw(Throwable failure) {
        return failures.containsKey(failure);
    }

    public boolean isRefusal(Throwable failure) {
        return threw(failure) && failures.get(failure).refusal();
    }

    /** Returns the id of the step whose exception this is or wraps, or 0. */
    public int failedStep(Throwable failure) {
        Stream<Throwable> parts = Causes.of(failure).flatMap(cause -> isComposite(cause)
                ? Arrays.stream(cause.getSuppressed()).flatMap(Causes::of) : Stream.of(cause));
        return parts.map(failures::get).filter(Objects::nonNull).findFirst().map(Failure::stepId).orElse(0);
    }

    void noteReplay() {
        replayed = true;
    }

    boolean hasReplayed() {
        return replayed;
    }

    public ParallelSteps parallel() {
        return parallel;
    }

    /** Reactor's operators that delay errors combine them in this class. */
    private static boolean isComposite(Throwable failure) {
        return "reactor.core.Exceptions$CompositeException".equals(failure.getClass().getName());
    }
}
