// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.host;

import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.Callable;

/**
 * A way to get connections to one database.
 *
 * @param pooled whether each connection takes a place in the application's pool
 * @param lifetime after this time, a connection is closed as soon as another one has replaced it
 */
public record Connector(Callable<Connection> open, boolean pooled, Duration lifetime) { }
