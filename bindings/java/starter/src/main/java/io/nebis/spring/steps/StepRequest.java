// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.engine.NativeCall;
import io.nebis.spring.declare.IdempotentMethod;

/** A running attempt, as the steps that its method calls see it. */
public interface StepRequest {
    IdempotentMethod method();

    NativeCall call();

    CalledSteps calledSteps();

    /** Is called before each step is claimed. */
    default void beforeStep() { }
}
