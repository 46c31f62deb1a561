// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.RedisHost;
import io.nebis.spring.connection.redis.ClientFactory;
import io.nebis.spring.connection.redis.RedisConnections;
import io.nebis.spring.support.Getters;
import java.util.Collections;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/** Decides how each Redis store and lock service connects: natively, with the application's client, or with the JDK. */
final class RedisSections {
    private static final String DRIVER = "redis";
    private static final String FACTORY = "org.springframework.data.redis.connection.RedisConnectionFactory";
    /** TLS in a cold JVM, or fetching a token, can take longer than the native default. */
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;
    private static final Pattern NAMES_REDIS = Pattern.compile(
            "(lock|(?:locks|datasources)\\.[^=]+)\\.(?:driver|url)=\\s*(?i:redis|valkey)s?(?::.*)?\\s*");

    private final EngineSettings settings;
    private final Environment environment;
    private final ConfigurableListableBeanFactory beans;
    private final ConnectionChoice choice;

    RedisSections(EngineSettings settings, Environment environment, ConfigurableListableBeanFactory beans,
                  ConnectionChoice choice) {
        this.settings = settings;
        this.environment = environment;
        this.beans = beans;
        this.choice = choice;
    }

    /**
     * Gives the application's Redis to a section without an address, or returns false. Both kinds of connection take
     * the servers and the database from the same properties, so that all instances share their records.
     */
    boolean borrow(String section) {
        RedisConnection redis = RedisConnection.find(environment, beans);
        if (redis == null) {
            return DRIVER.equals(settings.get(section + ".driver")) && borrowFactoryAlone(section);
        }
        String reason = choice.reasonForApplication(DRIVER, () -> obstacleForNative(section, redis));
        boolean ownLogin = settings.hasAny(section, "username", "user", "password", "password-file");
        if (reason == null) {
            redis.copyTo(settings, section);
            followLogin(section, redis, ownLogin);
            choice.logNative(section, redis.origin());
            return true;
        }
        ClientFactory factory = factoryFor(section, redis);
        redis.copyKeys(settings, section, factory == null);
        if (factory == null) {
            useHost(section, redis.origin(), () -> RedisConnections.overSockets(redis.bundle()));
            followLogin(section, redis, ownLogin);
            ConnectionChoice.logApplication(section, redis.origin() + " over Java sockets", reason);
        } else {
            useFactory(section, factory, reason);
        }
        return true;
    }

    /** The factory has the login that the application really uses. Without one, the properties have it. */
    private void followLogin(String section, RedisConnection first, boolean ownLogin) {
        if (ownLogin) {
            return;
        }
        Object bean = Getters.bean(beans, FACTORY);
        settings.followLogin(section, () -> {
            ClientFactory factory = bean == null ? null : ClientFactory.of(bean);
            if (factory != null && !Collections.disjoint(factory.addresses(), first.addresses())) {
                return new Login(factory.username(), factory.password());
            }
            RedisConnection current = RedisConnection.find(environment, beans);
            return current != null && current.addresses().equals(first.addresses()) ? current.login() : null;
        });
    }

    /** Without a native driver, a section with its own address connects with the JDK. */
    void connectRemaining() {
        if (choice.hasDriver(DRIVER)) {
            return;
        }
        for (String assignment : settings.assignments()) {
            Matcher redis = NAMES_REDIS.matcher(assignment);
            if (redis.matches() && !settings.usesHost(redis.group(1))) {
                String section = redis.group(1);
                String origin = settings.connectionOrigin(section);
                ConnectionChoice.logApplication(section, origin + " over Java sockets",
                        choice.reasonForApplication(DRIVER, () -> null));
                useHost(section, origin, () -> RedisConnections.overSockets(null));
            }
        }
    }

    private boolean borrowFactoryAlone(String section) {
        String reason = choice.reasonForApplication(DRIVER, () -> null);
        ClientFactory factory = reason == null ? null : factoryFor(section, null);
        if (factory != null) {
            factory.keys().forEach((key, value) -> settings.offer(section + "." + key, value,
                    "the " + key + " of the RedisConnectionFactory"));
            useFactory(section, factory, reason);
        }
        return factory != null;
    }

    private void useFactory(String section, ClientFactory factory, String reason) {
        String origin = "the " + factory.client() + "ConnectionFactory";
        useHost(section, origin, factory::newHost);
        ConnectionChoice.logApplication(section, origin, reason);
    }

    private void useHost(String section, String origin, Supplier<RedisHost> host) {
        settings.useHost(section, DRIVER, origin, host);
        if (!String.valueOf(settings.get(section + ".url")).matches("(?i).*[?&]connect[^=]*timeout.*")) {
            settings.offer(section + ".connect-timeout-millis", CONNECT_TIMEOUT_MILLIS, "the default");
        }
    }

    private String obstacleForNative(String section, RedisConnection redis) {
        if (redis.hasClientCertificate() && !settings.hasAny(section, "tls-cert-file")) {
            return "the native driver cannot read the SSL bundle's client certificate";
        }
        ClientFactory factory = redis.hasPassword() ? null : factoryFor(section, redis);
        return factory != null && factory.providesCredentials() ? "the application's code supplies the login" : null;
    }

    /** Returns null if the section has its own login or TLS keys, or if the factory is for other servers. */
    private ClientFactory factoryFor(String section, RedisConnection redis) {
        String ownKeys = Pattern.quote(section) + "\\.(user|password|sentinel-|tls).*";
        if (settings.keys().stream().anyMatch(key -> key.matches(ownKeys))) {
            return null;
        }
        Object bean = Getters.bean(beans, FACTORY);
        ClientFactory factory = bean == null ? null : ClientFactory.of(bean);
        return factory == null || redis != null && Collections.disjoint(factory.addresses(), redis.addresses()) ? null
                : factory;
    }
}
