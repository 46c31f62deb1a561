// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.IdempotentTokenService;
import io.nebis.spring.caller.Caller;
import io.nebis.spring.caller.Callers;
import java.util.UUID;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/** The default {@link IdempotentTokenService}. */
final class Tokens implements IdempotentTokenService {
    private final SingletonSupplier<NativeEngine> engine;
    private final SingletonSupplier<Callers> callers;

    Tokens(ConfigurableBeanFactory beans) {
        engine = SingletonSupplier.of(() -> beans.getBeanProvider(NativeEngine.class).getIfAvailable());
        callers = SingletonSupplier.of(() -> new Callers(beans));
    }

    @Override
    public String createToken() {
        return UUID.randomUUID().toString();
    }

    @Override
    public String createToken(String bizType) {
        NativeEngine signer = engine.get();
        if (signer == null) {
            return createToken();
        }
        Caller caller = callers.obtain().find(true).stable();
        return signer.createToken(bizType, caller.principal(), caller.tenant());
    }
}
