// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.sql.DataSource;

/**
 * The settings with which the engine is opened. Keys are dotted, start below {@code nebis.idempotent} and are spelled
 * as in the configuration reference. A list is one value, separated by commas. Change the settings only in a
 * {@link NebisSettingsCustomizer}.
 */
public final class NebisSettings {
    static final String PREFIX = "nebis.idempotent.";

    private final Map<String, String> values = new TreeMap<>();
    private final Map<String, String> origins = new HashMap<>();
    private final Map<String, DataSource> borrowed = new HashMap<>();

    /** Returns the value, or null if it is not set. */
    public String get(String key) {
        return values.get(key);
    }

    /** Returns the value in the operation's section, or else the one for all operations, or else null. */
    public String forOperation(String operation, String key) {
        return values.getOrDefault("operations." + operation + "." + key, values.get(key));
    }

    /** Returns a sorted copy of the keys that are set. */
    public Set<String> keys() {
        return new TreeSet<>(values.keySet());
    }

    /** Sets a value. */
    public void put(String key, String value) {
        put(key, value, PREFIX + key);
    }

    void put(String key, String value, String origin) {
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

    void borrow(String name, DataSource bean) {
        borrowed.put(name, bean);
    }

    /** Names the property that set this key and, if Spring knows it, its file and line. */
    public String origin(String key) {
        return origins.getOrDefault(key, PREFIX + key);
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

    List<String> assignments() {
        return values.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
    }
}
