// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks at start-up that the lock service's Redis accepts connections. The engine works without it, so a wrong address
 * would otherwise show only as load on the database.
 */
final class RedisProbe {
    private static final Logger LOG = LoggerFactory.getLogger(RedisProbe.class);
    private static final Pattern URL_HOSTS =
            Pattern.compile("(?:redis|valkey)s?://(?:[^/?]*@)?([^/?@]+)(?:[/?][^@]*)?");
    private static final Pattern ENDPOINT = Pattern.compile("(\\[[^]]+]|[\\w.-]+)(?::(\\d{1,5}))?");
    private static final int CONNECT_MILLIS = 1000;
    private static final long PAUSE_MILLIS = 200;

    private RedisProbe() { }

    /** Waits as long as the engine waits for a store. With an explicit {@code fail-open: true}, it only warns. */
    static void check(NebisSettings settings) {
        List<InetSocketAddress> servers = servers(settings);
        boolean optional = String.valueOf(settings.get("fail-open")).matches("(?i)true|yes|on");
        long deadline = System.nanoTime() + settings.limit("limits.start-timeout-millis").toNanos();
        while (!servers.isEmpty() && servers.stream().noneMatch(RedisProbe::accepts)) {
            String problem = "The Redis for locks cannot be reached at " + servers.stream()
                    .map(server -> server.getHostString() + ":" + server.getPort()).collect(Collectors.joining(", "));
            if (optional) {
                LOG.warn("{}. Requests use only the record table until it is available.", problem);
                return;
            }
            if (System.nanoTime() - deadline >= 0 || !pause()) {
                throw new NebisStartupException(problem + ".", "Start Redis, or correct "
                        + settings.connectionOrigin("lock") + ". To start while Redis is unavailable, set "
                        + NebisSettings.PREFIX + "fail-open=true. To run without Redis, set " + NebisSettings.PREFIX
                        + "lock.driver=local.");
            }
        }
    }

    /** Empty for another driver, and for Unix sockets. */
    private static List<InetSocketAddress> servers(NebisSettings settings) {
        String hosts = Stream.of("lock.host", "lock.address", "lock.url").map(settings::get).filter(Objects::nonNull)
                .findFirst().orElse("");
        Matcher url = URL_HOSTS.matcher(hosts);
        if (url.matches()) {
            hosts = url.group(1);
        } else if (!String.valueOf(settings.get("lock.driver")).matches("redis|valkey")) {
            return List.of();
        }
        String port = Objects.requireNonNullElse(settings.get("lock.port"), "6379");
        return Stream.of(hosts.split(",")).map(host -> ENDPOINT.matcher(host.strip())).filter(Matcher::matches)
                .map(host -> InetSocketAddress.createUnresolved(host.group(1),
                        Integer.parseInt(Objects.requireNonNullElse(host.group(2), port)))).toList();
    }

    private static boolean accepts(InetSocketAddress server) {
        try {
            for (InetAddress address : InetAddress.getAllByName(server.getHostString())) {
                try (Socket socket = new Socket()) {
                    socket.connect(new InetSocketAddress(address, server.getPort()), CONNECT_MILLIS);
                    return true;
                } catch (IOException e) {
                    LOG.debug("No Redis at {}", address, e);
                }
            }
        } catch (UnknownHostException e) {
            LOG.debug("No address for {}", server.getHostString(), e);
        }
        return false;
    }

    private static boolean pause() {
        try {
            Thread.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
