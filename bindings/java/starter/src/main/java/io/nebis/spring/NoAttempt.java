// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.jni.Attempt;
import io.nebis.spring.support.AttemptsBeforeEffect;
import java.util.concurrent.Executor;

/** The context of code that runs without protection. */
enum NoAttempt implements IdempotentContext {
    INSTANCE;

    @Override
    public Attempt attempt() {
        return new Attempt("", "", "", 0, 1);
    }

    @Override
    public boolean holdsLease() {
        return true;
    }

    @Override
    public void markEffectStart() {
        AttemptsBeforeEffect.markAll();
    }

    @Override
    public Executor stepExecutor(Executor threads) {
        return threads;
    }
}
