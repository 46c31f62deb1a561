// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.NativeCall;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;

/** Gets the key for a provider from the engine, which computes it. */
public final class ProviderKeys {
    private ProviderKeys() { }

    public static String of(NativeCall call) {
        try {
            return call.providerKey();
        } catch (NativeException e) {
            throw e.code().equals("provider-key") ? new IdempotentException("misconfigured", e.getMessage(), 0, null, e)
                    : e;
        }
    }
}
