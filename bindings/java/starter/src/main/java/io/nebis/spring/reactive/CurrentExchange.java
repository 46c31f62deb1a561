// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.spring.web.CurrentRequest;
import java.util.Optional;
import org.springframework.web.server.ServerWebExchange;

/** Gives the WebFlux request to a caller resolver, a key generator or a response producer. */
public final class CurrentExchange {
    private CurrentExchange() { }

    /** Returns the request for which Nebis is calling the bean, if there is one. */
    public static Optional<ServerWebExchange> get() {
        return Optional.ofNullable((ServerWebExchange) CurrentRequest.get().exchange());
    }
}
