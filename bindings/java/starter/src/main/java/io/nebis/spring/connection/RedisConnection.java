// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.spring.support.Getters;
import io.nebis.spring.support.NebisStartupException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;

/** The application's Redis, from {@code spring.data.redis} or from a connection details bean. */
final class RedisConnection {
    private static final String PREFIX = "spring.data.redis";

    /** Keys of the engine's Redis drivers. */
    private final Map<String, Object> keys = new HashMap<>();
    private final String origin;
    private SslBundle bundle;

    private RedisConnection(String origin) {
        this.origin = origin;
    }

    /** Returns null if the application names no Redis. Spring's default of localhost does not count. */
    static RedisConnection find(Environment environment, ConfigurableListableBeanFactory beans) {
        Object details = Getters.bean(beans,
                "org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails",
                "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails");
        if (details != null && !details.getClass().getName().matches("org\\.springframework\\..*\\.Properties\\w+")) {
            return fromDetails(details);
        }
        return fromProperties(Binder.get(environment), beans);
    }

    private static RedisConnection fromDetails(Object details) {
        RedisConnection redis = new RedisConnection("the Redis connection details bean");
        Object sentinel = Getters.read(details, "getSentinel");
        Object cluster = Getters.read(details, "getCluster");
        Object server = Getters.read(details, "getSentinel", "getCluster", "getStandalone");
        List<?> nodes = Getters.read(server, "getNodes") instanceof List<?> list ? list : Arrays.asList(server);
        redis.keys.put("address", nodes.stream()
                .map(node -> address(Getters.text(node, "getHost", "host"), Getters.text(node, "getPort", "port")))
                .collect(Collectors.joining(",")));
        redis.keys.put("topology", sentinel != null ? "sentinel" : cluster != null ? "cluster" : "single");
        redis.keys.put("database", Getters.read(server, "getDatabase"));
        redis.keys.put("username", Getters.read(details, "getUsername"));
        redis.keys.put("password", Getters.read(details, "getPassword"));
        redis.keys.put("master-name", Getters.read(sentinel, "getMaster"));
        redis.keys.put("sentinel-username", Getters.read(sentinel, "getUsername"));
        redis.keys.put("sentinel-password", Getters.read(sentinel, "getPassword"));
        Object ssl = Getters.read(details, "getSslBundle");
        redis.bundle = (SslBundle) (ssl != null ? ssl : Getters.read(server, "getSslBundle"));
        redis.keys.put("tls", redis.bundle == null ? null : "true");
        return redis;
    }

    private static RedisConnection fromProperties(Binder binder, ConfigurableListableBeanFactory beans) {
        UnaryOperator<String> text = key -> binder.bind(PREFIX + "." + key, String.class)
                .map(value -> value.isEmpty() ? null : value).orElse(null);
        Function<String, String> nodes = key -> String.join(",",
                binder.bind(PREFIX + "." + key + ".nodes", Bindable.listOf(String.class)).orElse(List.of()));
        RedisConnection redis = new RedisConnection(PREFIX);
        Map<String, Object> keys = redis.keys;
        Stream.of("username", "password", "database").forEach(key -> keys.put(key, text.apply(key)));
        String url = text.apply("url");
        if (!nodes.apply("sentinel").isEmpty()) {
            keys.put("topology", "sentinel");
            keys.put("address", nodes.apply("sentinel"));
            keys.put("master-name", text.apply("sentinel.master"));
            keys.put("sentinel-username", text.apply("sentinel.username"));
            keys.put("sentinel-password", text.apply("sentinel.password"));
        } else if (!nodes.apply("cluster").isEmpty()) {
            keys.put("topology", "cluster");
            keys.put("address", nodes.apply("cluster"));
            keys.remove("database");
        } else if (url != null) {
            keys.clear();  // as in Spring Boot, the URL replaces the login and the database
            keys.put("url", url);
        } else if (Stream.of("host", "port", "password", "database").anyMatch(key -> text.apply(key) != null)) {
            keys.put("address", address(text.apply("host"), text.apply("port")));
        } else {
            return null;
        }
        String bundleName = text.apply("ssl.bundle");
        if (binder.bind(PREFIX + ".ssl.enabled", Boolean.class).orElse(bundleName != null)) {
            keys.put("tls", "true");
            redis.bundle = bundleName == null ? null : beans.getBean(SslBundles.class).getBundle(bundleName);
        }
        return redis;
    }

    private static String address(String host, String port) {
        String name = Objects.requireNonNullElse(host, "localhost");
        return (name.contains(":") && !name.startsWith("[") ? "[" + name + "]" : name) + ":"
                + Objects.requireNonNullElse(port, "6379");
    }

    String origin() {
        return origin;
    }

    /** May return null. */
    SslBundle bundle() {
        return bundle;
    }

    boolean hasClientCertificate() {
        return bundle != null && bundle.getStores().getKeyStore() != null;
    }

    boolean hasPassword() {
        return keys.get("password") != null || String.valueOf(keys.get("url")).contains("@");
    }

    Login login() {
        if (keys.get("url") instanceof String url) {
            String[] parts = Objects.requireNonNullElse(URI.create(url).getUserInfo(), "").split(":", 2);
            return parts.length == 2 ? new Login(parts[0], parts[1]) : new Login(null, parts[0]);
        }
        return new Login(Objects.toString(keys.get("username"), null), Objects.toString(keys.get("password"), null));
    }

    /** Returns each configured server as {@code host:port}. */
    List<String> addresses() {
        String all = keys.get("url") instanceof String url
                ? url.replaceFirst("^\\w+://(.*@)?([^/?]*).*", "$2") : (String) keys.get("address");
        return Stream.of(all.split(",")).map(String::strip).map(one -> one.matches(".*:\\d+") ? one : one + ":6379")
                .toList();
    }

    /** Fills in the keys of a lock service or data source that the user has not set. */
    void copyKeys(EngineSettings settings, String section, boolean withLogin) {
        boolean ownUser = settings.hasAny(section, "username", "user");
        boolean ownLogin = ownUser && settings.hasAny(section, "password", "password-file");
        settings.offer(section + ".driver", "redis", origin);
        keys.forEach((key, given) -> {
            // The engine refuses a URL whose login contradicts the section's own.
            Object value = ownLogin && key.equals("url") ? given.toString().replaceFirst("//.*@", "//") : given;
            boolean replaced = settings.hasAny(section, key + "-file")
                    || ownUser && (key.equals("username") || key.equals("password"));
            if (!replaced && (withLogin || !key.matches(".*(username|password)"))) {
                settings.offer(section + "." + key, value, "the " + key + " of " + origin);
            }
        });
    }

    /** Fills in the keys for the native driver, which reads certificates only from files. */
    void copyTo(EngineSettings settings, String section) {
        copyKeys(settings, section, true);
        if (bundle == null) {
            return;
        }
        if (hasClientCertificate() && !settings.hasAny(section, "tls-cert-file")) {
            throw new NebisStartupException("The SSL bundle of " + origin + " has a client certificate, which Nebis "
                    + "can read only from PEM files.", "Set " + EngineSettings.PREFIX + section + ".tls-cert-file and "
                    + EngineSettings.PREFIX + section + ".tls-key-file.");
        }
        KeyStore trusted = bundle.getStores().getTrustStore();
        if (trusted != null && !settings.hasAny(section, "tls-ca-file")) {
            settings.offer(section + ".tls-ca-file", export(trusted, section), "the SSL bundle of " + origin);
        }
    }

    private Path export(KeyStore trusted, String section) {
        try {
            StringBuilder pem = new StringBuilder();
            for (String alias : Collections.list(trusted.aliases())) {
                Certificate certificate = trusted.getCertificate(alias);
                if (certificate != null) {
                    pem.append("-----BEGIN CERTIFICATE-----\n")
                            .append(Base64.getMimeEncoder().encodeToString(certificate.getEncoded()))
                            .append("\n-----END CERTIFICATE-----\n");
                }
            }
            Path file = Files.createTempFile("nebis-redis-ca-", ".pem");
            file.toFile().deleteOnExit();
            return Files.writeString(file, pem);
        } catch (IOException | GeneralSecurityException e) {
            throw new NebisStartupException("The trusted certificates of " + origin + " cannot be copied to a file: "
                    + e, "Set " + EngineSettings.PREFIX + section + ".tls-ca-file to a PEM file.");
        }
    }
}
