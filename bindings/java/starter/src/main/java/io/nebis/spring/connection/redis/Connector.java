// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.nebis.engine.RedisHost.Endpoint;
import java.io.IOException;
import java.security.GeneralSecurityException;

/** Opens connections with one Redis client. */
interface Connector {
    /** The limit for each step of connecting. The engine may stop waiting earlier. */
    int TIMEOUT_MILLIS = 5_000;

    /** Blocks until it is connected. A {@code LoginException} carries the server's error reply. */
    RedisStream connect(Endpoint endpoint) throws IOException, GeneralSecurityException;

    /** Returns the user of new connections to the servers, or null if the engine logs in itself. */
    default String user() {
        return null;
    }

    default void close() { }
}
