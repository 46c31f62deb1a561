// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.NativeEngine;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.IdempotentTokenService;
import java.util.UUID;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.SingletonSupplier;

/** The default {@link IdempotentTokenService}. */
final class Tokens implements IdempotentTokenService {
    private final SingletonSupplier<NativeEngine> engine;
    private final SingletonSupplier<IdempotentCallerResolver> caller;

    Tokens(BeanFactory beans) {
        engine = SingletonSupplier.of(() -> beans.getBeanProvider(NativeEngine.class).getIfAvailable());
        caller = SingletonSupplier.of(() -> Collaborators.caller(beans));
    }

    @Override
    public String createToken() {
        return UUID.randomUUID().toString();
    }

    @Override
    public String createToken(String bizType) {
        NativeEngine signer = engine.get();
        return signer == null ? createToken()
                : signer.createToken(bizType, caller.obtain().principal(), caller.obtain().tenant());
    }
}
