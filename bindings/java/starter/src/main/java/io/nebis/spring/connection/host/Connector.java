// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * A way to get connections to one database.
 *
 * @param pooled whether each connection takes a place in the application's pool
 * @param lifetime after this time, a connection is closed as soon as another one has replaced it
 * @param user returns the user of new connections, or null; a change ends the lifetime of the open ones
 */
public record Connector(Callable<Connection> open, boolean pooled, Duration lifetime, Supplier<String> user) {
    /** Creates a connector whose user does not change. */
    public Connector(Callable<Connection> open, boolean pooled, Duration lifetime) {
        this(open, pooled, lifetime, () -> null);
    }
}
