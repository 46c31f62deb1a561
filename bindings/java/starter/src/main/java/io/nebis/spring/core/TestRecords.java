// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.StepFault;
import io.nebis.spring.steps.Step;
import java.util.List;

/** The {@link IdempotentRecords} of an application's tests. */
record TestRecords(ProtectedMethods methods) implements IdempotentRecords {
    @Override
    public void clear() {
        methods.registered().forEach(ProtectedMethod::clearRecords);
    }

    @Override
    public void failStep(String name, StepFault fault) {
        List<Step> steps = methods.registered().stream().filter(method -> method.method().name().equals(name))
                .flatMap(method -> method.step().stream()).toList();
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("there is no step '" + name + "'; write <bizType>.<step>");
        }
        steps.forEach(step -> step.failNext(fault));
    }

    @Override
    public long replays() {
        return methods.registered().stream().mapToLong(ProtectedMethod::replays).sum();
    }
}
