// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.jni.Attempt;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.steps.CalledSteps;
import io.nebis.spring.steps.StepRequest;
import io.nebis.spring.support.CallingAttempt;

/** What the method, its steps and the cloud starter see of a running attempt, whether it blocks or is a Mono. */
public interface AttemptContext extends IdempotentContext, StepRequest, CallingAttempt {
    AttemptResults results();

    @Override
    default Attempt attempt() {
        return call().attempt();
    }

    @Override
    default String requestId() {
        return call().requestId();
    }

    @Override
    default String providerKey() {
        return ProviderKeys.of(call());
    }

    @Override
    default boolean holdsLease() {
        return call().holdsLease();
    }

    @Override
    default boolean isWindowed() {
        return method().hasWindow();
    }

    @Override
    default boolean isStep() {
        return method().isStep();
    }

    @Override
    default CalledSteps calledSteps() {
        return results().calledSteps();
    }

    @Override
    default void markNotExecuted() {
        results().markNotExecuted();
    }

    @Override
    default void markEffectStart() {
        results().outsideEffects().markStart();
    }

    @Override
    default Runnable beforeEffect(String effect) {
        return results().outsideEffects().hasCommitted() ? UNCOUNTED : results().outsideEffects().beforeEffect(effect);
    }

    @Override
    default void beforeKeyedCall(String destination) {
        results().outsideEffects().beforeKeyedCall(destination, false);
    }

    @Override
    default void calledWithNewKey(String destination) {
        results().outsideEffects().seen().add(this, "the call to " + destination);
    }
}
