// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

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

    private final BeanFactory beans;
    private final Map<String, String> values = new ConcurrentHashMap<>();
    private volatile boolean signsTokens;

    public ApplicationSettings(BeanFactory beans) {
        this.beans = beans;
    }

    /** Notes a setting by its full path. Returns true if the starter applies it in place of the engine. */
    public boolean take(String path, String value) {
        values.put(path, value);
        signsTokens |= path.startsWith("token.keys.");
        return path.matches("(operations\\..+\\.)?business-fields\\..+")
                || namesBean(path.substring(path.lastIndexOf('.') + 1), value);
    }

    /** Returns a setting of an operation's section or, if the operation is null, a general one. */
    String get(String operation, String key) {
        return values.get(operation == null ? key : "operations." + operation + "." + key);
    }

    /** Returns the business fields of an operation's section or, if the operation is null, the general ones. */
    Map<String, String> fields(String operation) {
        return BusinessFields.in(values, operation == null ? "" : "operations." + operation + ".");
    }

    public boolean signsTokens() {
        return signsTokens;
    }

    boolean namesBean(String key, String value) {
        Class<?> type = BEAN_TYPES.get(key);
        return type != null && value != null && beans.containsBean(value) && beans.isTypeMatch(value, type);
    }
}
