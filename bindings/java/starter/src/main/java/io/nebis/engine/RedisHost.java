// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Callback;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Status;
import io.nebis.engine.foreign.Struct;
import java.io.IOException;
import java.util.concurrent.TimeoutException;
import javax.security.auth.login.LoginException;

/** Connections to Redis that Java opens for the engine. The contract is that of {@code host_redis.h}. */
public abstract class RedisHost extends Host {
    /** A server, and the TLS keys of the section. A key that is not set is empty. */
    public record Endpoint(String host, int port, boolean sentinel, boolean tls, String caFile, String certFile,
                           String keyFile, String serverName) { }

    /**
     * Returns the number of a new connection.
     *
     * @throws LoginException with the server's error reply as its message
     * @throws IllegalArgumentException if a setting or a certificate is wrong
     */
    protected abstract long connect(Endpoint endpoint, long timeoutMillis)
            throws IOException, TimeoutException, LoginException;

    protected abstract void send(long connection, byte[] commands, long timeoutMillis)
            throws IOException, TimeoutException;

    /** Returns up to {@code capacity} bytes, or none after the timeout. */
    protected abstract byte[] receive(long connection, int capacity, long timeoutMillis) throws IOException;

    protected abstract void disconnect(long connection);

    @Override
    final void addFunctions(Struct section, Callbacks callbacks) {
        long failed = Status.UNAVAILABLE.ordinal();
        section.set("redis", section.memory().struct(Layout.HOST_REDIS)
                .set("connect", callbacks.add(Callback.CONNECT, in -> open(in[1], in[2], in[3], in[4], in[5]), failed))
                .set("send", callbacks.add(Callback.SEND, in -> write(in[1], in[2], in[3]), failed))
                .set("receive", callbacks.add(Callback.RECEIVE, in -> read(in[1], in[2], in[3], in[4], in[5]), failed))
                .set("close", callbacks.add(Callback.CLOSE, in -> {
                    disconnect(in[1]);
                    return 0;
                })));
    }

    private long open(long endpoint, long timeoutMillis, long connection, long message, long messageSize) {
        Memory.writeName(message, messageSize, null);
        try {
            Struct to = Layout.REDIS_ENDPOINT.at(endpoint);
            Memory.write(connection, connect(new Endpoint(to.name("host"), to.integer("port"), to.flag("sentinel"),
                    to.flag("tls"), to.name("tls_ca_file"), to.name("tls_cert_file"), to.name("tls_key_file"),
                    to.name("tls_server_name")), timeoutMillis));
            return Status.OK.ordinal();
        } catch (IOException | TimeoutException | LoginException | RuntimeException e) {
            Memory.writeName(message, messageSize, String.valueOf(e.getMessage()));
            return statusOf(e);
        }
    }

    private long write(long connection, long commands, long timeoutMillis) {
        try {
            send(connection, Layout.BYTES.at(commands).toBytes(), timeoutMillis);
            return Status.OK.ordinal();
        } catch (IOException | TimeoutException | RuntimeException e) {
            return statusOf(e);
        }
    }

    private long read(long connection, long buffer, long capacity, long received, long timeoutMillis)
            throws IOException {
        int size = Memory.write(buffer, capacity, receive(connection, Math.toIntExact(capacity), timeoutMillis));
        Memory.write(received, size);
        return (size == 0 ? Status.TIMEOUT : Status.OK).ordinal();
    }

    private static int statusOf(Exception failure) {
        Status status = switch (failure) {
            case TimeoutException _ -> Status.TIMEOUT;
            case LoginException _ -> Status.INVALID;
            case IllegalArgumentException _ -> Status.MISCONFIGURED;
            default -> Status.UNAVAILABLE;
        };
        return status.ordinal();
    }
}
