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
        for (ProtectedMethod method : methods.all()) {
            method.operation().clearRecords();
            method.visitors().clearRecords();
            method.answers().replays().reset();
            method.step().ifPresent(step -> step.failNext(null));
        }
    }

    @Override
    public void failStep(String name, StepFault fault) {
        List<Step> steps = methods.all().stream().filter(method -> method.name().equals(name))
                .flatMap(method -> method.step().stream()).toList();
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("there is no step '" + name + "'; write <bizType>.<step>");
        }
        steps.forEach(step -> step.failNext(fault));
    }

    @Override
    public long replays() {
        return methods.all().stream().mapToLong(method -> method.answers().replays().sum()).sum();
    }
}
