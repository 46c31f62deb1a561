// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.request;

import io.nebis.jni.Header;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Leads from the engine's question for a resolver to the arguments of the retry that has caused it. */
public final class ClaimingCalls {
    /** The engine hands a retry's headers back with its question. */
    private static final String HEADER = "Nebis-Retry";
    private static final Map<String, Invocation> BY_ID = new ConcurrentHashMap<>();

    private ClaimingCalls() { }

    /** Lets questions find a call, until the returned action has run. */
    public static Runnable track(Invocation invocation) {
        String id = UUID.randomUUID().toString();
        invocation.built().request().setHeader(HEADER, id);
        BY_ID.put(id, invocation);
        return () -> BY_ID.remove(id);
    }

    public static Optional<Invocation> find(List<Header> headers) {
        return headers.stream().filter(header -> HEADER.equals(header.name())).findFirst()
                .map(header -> BY_ID.get(header.value()));
    }
}
