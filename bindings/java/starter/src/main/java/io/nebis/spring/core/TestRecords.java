// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentRecords;

/** The {@link IdempotentRecords} of an application's tests. */
record TestRecords(ProtectedMethods methods) implements IdempotentRecords {
    @Override
    public void clear() {
        for (ProtectedMethod method : methods.all()) {
            method.operation().clearRecords();
            method.answers().replays().reset();
        }
    }

    @Override
    public long replays() {
        return methods.all().stream().mapToLong(method -> method.answers().replays().sum()).sum();
    }
}
