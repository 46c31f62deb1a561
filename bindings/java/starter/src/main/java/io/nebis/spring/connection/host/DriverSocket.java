// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.host;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The socket inside a JDBC driver's connection. JDBC has no safe way to end a statement that is running. MariaDB's
 * driver aborts by sending KILL on a new connection, which after a failover ends another client's session. With several
 * hosts, MySQL's driver aborts and closes only after the statement has ended.
 */
final class DriverSocket {
    private static final List<String> CONNECTION_TYPES =
            List.of("org.postgresql.PGConnection", "org.mariadb.jdbc.Connection", "com.mysql.cj.jdbc.JdbcConnection");
    /** The fields that lead to the socket, in this order. An object that lacks a field skips it. */
    private static final List<String> PATH = List.of(
            "queryExecutor", "pgStream", "connection",
            "client", "currentClient", "socket",
            "thisAsProxy", "currentConnection", "currentConnection", "session", "protocol", "socketConnection",
            "mysqlSocket");

    private final Connection connection;
    private final Class<?> type;
    private volatile Object unwrapped;

    private DriverSocket(Connection connection, Class<?> type) {
        this.connection = connection;
        this.type = type;
    }

    /** Returns null if the driver is another one, or if its socket is out of reach. */
    static DriverSocket of(Connection connection) {
        for (String name : CONNECTION_TYPES) {
            try {
                Class<?> type = ClassUtils.forName(name, null);
                if (connection.isWrapperFor(type)) {
                    DriverSocket socket = new DriverSocket(connection, type);
                    socket.follow();
                    return socket.find() == null ? null : socket;
                }
            } catch (ClassNotFoundException | SQLException | RuntimeException | LinkageError e) {
                // The application does not have this driver, or a wrapper hides it.
            }
        }
        return null;
    }

    /** A wrapper may have changed connections. Call this between statements, because it can wait for one. */
    void follow() throws SQLException {
        unwrapped = connection.unwrap(type);
    }

    /** Makes the running statement fail. It takes none of the driver's locks. */
    void close() throws IOException {
        Socket socket = find();
        if (socket != null) {
            socket.close();
        }
    }

    private Socket find() {
        Object owner = unwrapped;
        for (String name : PATH) {
            if (owner instanceof Socket) {
                break;
            }
            owner = Proxy.isProxyClass(owner.getClass()) ? Proxy.getInvocationHandler(owner) : owner;
            Field field = ReflectionUtils.findField(owner.getClass(), name);
            if (field != null && field.trySetAccessible()) {
                owner = Objects.requireNonNullElse(ReflectionUtils.getField(field, owner), owner);
            }
        }
        return owner instanceof Socket socket ? socket : null;
    }
}
