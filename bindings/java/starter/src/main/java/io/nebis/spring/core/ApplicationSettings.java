// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.IdempotentResponseProducer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.BeanFactory;

/** The operations' settings in the application's configuration. Those that name beans are kept from the engine. */
public final class ApplicationSettings {
    private static final Map<String, Class<?>> BEAN_TYPES = Map.of(
            "key-generator", IdempotentKeyGenerator.class,
            "response-producer", IdempotentResponseProducer.class,
            "exception-classifier", IdempotentExceptionClassifier.class);

    private record Name(String operation, String key) { }

    private final BeanFactory beans;
    private final Map<Name, String> values = new ConcurrentHashMap<>();

    /** Creates empty settings. */
    public ApplicationSettings(BeanFactory beans) {
        this.beans = beans;
    }

    /**
     * Notes one setting before the engine is opened. Returns true if it names a bean and must not reach the engine.
     *
     * @param operation the name under "operations", or null for a general setting
     * @param key the canonical key, such as "key-generator"
     */
    public boolean take(String operation, String key, String value) {
        values.put(new Name(operation, key), value);
        return namesBean(key, value);
    }

    /** Returns a setting of one section, or null. */
    String get(String operation, String key) {
        return values.get(new Name(operation, key));
    }

    boolean namesBean(String key, String value) {
        Class<?> type = BEAN_TYPES.get(key);
        return type != null && value != null && beans.containsBean(value) && beans.isTypeMatch(value, type);
    }
}
