// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.engine.NativeOperation;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.value.ExceptionCodec;
import io.nebis.spring.value.ValueCodec;

/** A declared method with its registered operation, and what follows from the effective settings. It is immutable. */
public final class IdempotentMethod extends DeclaredMethod {
    private final NativeOperation operation;
    private final String mode;
    private final StoredValues stored;
    private final EffectsContract contract;
    private final ExceptionCodec exceptions;
    private final FailureClassifier classifier;
    private final Bugs bugs;

    /** Throws if the method cannot serve the operation's settings. */
    public IdempotentMethod(DeclaredMethod declared, NativeOperation operation, Collaborators shared) {
        super(declared);
        this.operation = operation;
        mode = operation.setting("mode");
        stored = new StoredValues(declared, operation, shared);
        contract = EffectsContract.of(declared, shared);
        exceptions = new ExceptionCodec(shared.valueJson(), targetClass().getClassLoader(), isStep());
        classifier = new FailureClassifier(operation, policy(),
                shared.extension(policy(), "exception-classifier", IdempotentExceptionClassifier.class));
        bugs = new Bugs(declared, shared.beans());
        SuspendChecks.checkResultType(declared);
        SuspendChecks.checkCallerIsVisible(this, shared.beans());
    }

    public NativeOperation operation() {
        return operation;
    }

    /** Returns the name by which the store knows the operation. */
    public String storedName() {
        String service = operation.setting("service");
        return service.isEmpty() ? name() : name() + "@" + service;
    }

    /** Returns the effective mode, such as "atomic". */
    public String mode() {
        return mode;
    }

    public StoredValues stored() {
        return stored;
    }

    public ValueCodec values() {
        return stored.codec();
    }

    public ExceptionCodec exceptions() {
        return exceptions;
    }

    public EffectsContract contract() {
        return contract;
    }

    public FailureClassifier classifier() {
        return classifier;
    }

    public Bugs bugs() {
        return bugs;
    }
}
