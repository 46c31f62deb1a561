// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import io.nebis.engine.Host;
import io.nebis.spring.connection.Connectors;
import io.nebis.spring.connection.host.JdbcHost;
import java.sql.SQLException;

/** Called by tests/spring/bridge_conformance.cpp. */
final class ConformanceHosts {
    private ConformanceHosts() { }

    static long describe(String section, String server, String address) throws SQLException {
        return create(server, address).describe(section);
    }

    /** PostgreSQL's connections are borrowed from a pool, and the others are opened beside one. */
    private static Host create(String server, String address) throws SQLException {
        if (server.matches("(lettuce|jedis) .*")) {
            String[] words = server.split(" ");
            return RedisHosts.create(words[0], words[1], words[2], address);
        }
        String pool = server.equals("postgres") ? "opaque" : "hikari";
        return new JdbcHost(Connectors.of(Databases.pool(pool, Databases.url(server, address), 8)));
    }
}
