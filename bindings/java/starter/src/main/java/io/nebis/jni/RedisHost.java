// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeoutException;
import javax.security.auth.login.LoginException;

/** Connections to Redis that Java opens for the engine. The contract is that of {@code host_redis.h}. */
public abstract class RedisHost extends Host {
    private static final int CONNECT = 0;
    private static final int SEND = 1;
    private static final int RECEIVE = 2;
    private static final int CLOSE = 3;
    private static final byte[] NOTHING = {};

    /** A server, and the TLS keys of the section. A key that is not set is empty. */
    public record Endpoint(String host, int port, boolean sentinel, boolean tls, String caFile, String certFile,
                           String keyFile, String serverName) { }

    protected RedisHost() {
        super("redis");
    }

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
    final byte[] call(int function, byte[] arguments) {
        Unpacker in = new Unpacker(arguments);
        try {
            switch (function) {
                case CONNECT -> {
                    Endpoint endpoint = new Endpoint(in.text(), in.integer(), in.flag(), in.flag(), in.text(),
                            in.text(), in.text(), in.text());
                    return result(Status.OK, connect(endpoint, in.number()), NOTHING);
                }
                case RECEIVE -> {
                    byte[] bytes = receive(in.number(), in.integer(), in.number());
                    return result(bytes.length == 0 ? Status.TIMEOUT : Status.OK, 0, bytes);
                }
                case SEND -> send(in.number(), in.bytes(), in.number());
                case CLOSE -> disconnect(in.number());
                default -> throw new IllegalArgumentException("the jar and the library are of different releases");
            }
            return result(Status.OK, 0, NOTHING);
        } catch (TimeoutException e) {
            return failure(Status.TIMEOUT, e);
        } catch (LoginException e) {
            return failure(Status.INVALID, e);
        } catch (IllegalArgumentException e) {
            return failure(Status.MISCONFIGURED, e);
        } catch (IOException | RuntimeException e) {
            return failure(Status.UNAVAILABLE, e);
        }
    }

    private static byte[] failure(Status status, Exception cause) {
        return result(status, 0, String.valueOf(cause.getMessage()).getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] result(Status status, long connection, byte[] bytes) {
        return new Packer(4 * Long.BYTES + bytes.length).number(status.ordinal()).number(connection).bytes(bytes)
                .array();
    }
}
