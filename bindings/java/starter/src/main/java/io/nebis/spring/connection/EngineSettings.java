// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.Host;
import io.nebis.engine.foreign.NativeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.boot.convert.DurationStyle;

/** The engine's settings, and the application's connections that stand behind their sections. */
public abstract class EngineSettings {
    public static final String PREFIX = "nebis.idempotent.";
    static final Duration DEFAULT_LIMIT = Duration.ofSeconds(10);

    private final Map<String, String> values = new TreeMap<>();
    private final Map<String, String> origins = new HashMap<>();
    private final Map<String, DataSource> borrowed = new HashMap<>();
    private final Map<String, DataSource> borrowedPools = new HashMap<>();
    private final Map<String, HostSupply> hosts = new HashMap<>();
    private final Map<String, String> hostLocations = new HashMap<>();
    private final Set<String> pooledHosts = new HashSet<>();
    private final List<Predicate<NativeException>> fallbacks = new ArrayList<>();
    private final Map<String, FollowedLogin> logins = new HashMap<>();
    private boolean automaticLock;

    private record FollowedLogin(List<String> connection, LoginFollower.Source source) { }

    private record HostSupply(String driver, Supplier<? extends Host> supplier) { }

    /** Returns the value, or null if it is not set. */
    public String get(String key) {
        return values.get(key);
    }

    /** Returns a sorted copy of the keys that are set. */
    public Set<String> keys() {
        return new TreeSet<>(values.keySet());
    }

    /** Sets a value. */
    public void put(String key, String value) {
        put(key, value, PREFIX + key);
    }

    public void put(String key, String value, String origin) {
        values.put(key, Objects.requireNonNull(value, key));
        origins.put(key, origin);
    }

    /** Removes a value and returns it, or returns null. */
    public String remove(String key) {
        return values.remove(key);
    }

    /** True if the connection of this data source was taken from the application's own. */
    public boolean borrowsDataSource(String name) {
        return borrowed.containsKey(name);
    }

    /** Returns the bean from which the connection of this data source was taken, or null. */
    public DataSource borrowedDataSource(String name) {
        return borrowed.get(name);
    }

    /** Returns the pool behind that bean which reaches the records, or null. A routing bean has several. */
    public DataSource borrowedPool(String name) {
        return borrowedPools.get(name);
    }

    void borrow(String name, DataSource bean, DataSource pool) {
        borrowed.put(name, bean);
        borrowedPools.put(name, pool);
    }

    /** True if this section, such as {@code datasources.primary}, uses the application's connections. */
    public boolean usesHost(String section) {
        return hosts.containsKey(section) && hosts.get(section).driver().equals(get(section + ".driver"));
    }

    /** True if each connection of such a section takes a place in the application's pool. */
    public boolean takesPooledConnections(String section) {
        return usesHost(section) && pooledHosts.contains(section);
    }

    void setPooledHost(String section) {
        pooledHosts.add(section);
    }

    /** Names the database of such a section as {@code NativeRules.location} does; empty if it is not known. */
    public String hostLocation(String section) {
        return hostLocations.getOrDefault(section, "");
    }

    /** True if the application's Redis is the lock service although no setting asks for it. */
    boolean hasAutomaticLock() {
        return automaticLock;
    }

    void setAutomaticLock() {
        automaticLock = true;
    }

    void setHostLocation(String section, String location) {
        hostLocations.put(section, location);
    }

    void useHost(String section, String driver, String origin, Supplier<? extends Host> host) {
        put(section + ".driver", driver, origin);
        hosts.put(section, new HostSupply(driver, host));
    }

    public Map<String, Host> createHosts() {
        Map<String, Host> created = new TreeMap<>();
        hosts.keySet().stream().filter(this::usesHost)
                .forEach(section -> created.put(section, hosts.get(section).supplier().get()));
        return created;
    }

    /** The function receives the failure to open the engine, and returns whether it has changed its section. */
    void addFallback(Predicate<NativeException> fallback) {
        fallbacks.add(fallback);
    }

    /** Returns whether any section has been changed. */
    public boolean fallBack(NativeException failure) {
        return fallbacks.removeIf(fallback -> fallback.test(failure));
    }

    /** Call it after the application's address and login were copied to the section. */
    void followLogin(String section, Supplier<Login> current) {
        try {
            logins.put(section, new FollowedLogin(connectionOf(section),
                    new LoginFollower.Source(current.get(), current)));
        } catch (IllegalArgumentException malformedUrl) {
            logins.remove(section);  // the engine reports it
        }
    }

    /** Leaves out the sections to which a customizer or a fallback has given another address or login. */
    public Map<String, LoginFollower.Source> followedLogins() {
        Map<String, LoginFollower.Source> followed = new TreeMap<>();
        logins.forEach((section, login) -> {
            if (login.connection().equals(connectionOf(section))) {
                followed.put(section, login.source());
            }
        });
        return followed;
    }

    private List<String> connectionOf(String section) {
        return Stream.of("driver", "url", "address", "username", "password", "password-file")
                .map(key -> get(section + "." + key)).toList();
    }

    Map<String, String> section(String section) {
        Map<String, String> copy = new TreeMap<>(values);
        copy.keySet().removeIf(key -> !key.startsWith(section + "."));
        return copy;
    }

    /** Names the property that set this key and, if Spring knows it, its file and line. */
    public String origin(String key) {
        return origins.getOrDefault(key, PREFIX + key);
    }

    /** Reads a time limit that the engine has accepted: milliseconds, 1.5s, 1m30s or PT10S. */
    public Duration limit(String key) {
        String text = values.get(key);
        if (text == null) {
            return DEFAULT_LIMIT;
        }
        if (text.strip().toUpperCase(Locale.ROOT).startsWith("P")) {
            return Duration.parse(text.strip());
        }
        double millis = 0;
        for (Matcher part = Pattern.compile("([\\d.]+)\\s*(ms|s|m|h|)", Pattern.CASE_INSENSITIVE).matcher(text);
                part.find();) {
            millis += Double.parseDouble(part.group(1)) * DurationStyle.SIMPLE.parse("1" + part.group(2)).toMillis();
        }
        return Duration.ofMillis(Math.round(millis));
    }

    /** Names the property from which the address of a data source or lock service came. */
    String connectionOrigin(String section) {
        return Stream.of("url", "address", "host", "path").map(key -> section + "." + key).filter(values::containsKey)
                .findFirst().map(this::origin)
                .orElse(usesHost(section) ? origin(section + ".driver") : PREFIX + section);
    }

    boolean hasAny(String section, String... keys) {
        return Arrays.stream(keys).anyMatch(key -> values.containsKey(section + "." + key));
    }

    /** Sets a value that was derived from Spring's own settings, unless it is empty or the user has set the key. */
    void offer(String key, Object value, String origin) {
        if (value != null && !value.toString().isEmpty() && !values.containsKey(key)) {
            put(key, value.toString(), origin);
        }
    }

    public List<String> assignments() {
        return values.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
    }
}
