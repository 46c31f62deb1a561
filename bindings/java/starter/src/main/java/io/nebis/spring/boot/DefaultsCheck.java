// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.connection.StartupErrors;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets an engine without a store judge the setting {@code defaults} before the starter reports its own errors. A
 * refused value names the upgrade page, which the user must read before changing anything else.
 */
public final class DefaultsCheck {
    public static final String SETTING = "defaults";

    private DefaultsCheck() { }

    /** Throws the engine's error if it refuses the value in an annotation. */
    public static void ofAnnotation(String operation, String value) {
        try (NativeEngine engine = openInMemory(List.of())) {
            engine.register(operation, List.of(SETTING + "=" + value));
        }
    }

    /** Throws if the engine refuses the general value or that of an operation. */
    static void ofProperties(NebisSettings settings) {
        List<String> assignments = settings.keys().stream()
                .filter(key -> key.equals(SETTING) || key.startsWith("operations.") && key.endsWith("." + SETTING))
                .map(key -> key + "=" + settings.get(key)).toList();
        if (assignments.isEmpty()) {
            return;
        }
        try {
            openInMemory(assignments).close();
        } catch (NativeException refused) {
            throw StartupErrors.explain(refused, settings);
        }
    }

    private static NativeEngine openInMemory(List<String> assignments) {
        return NativeEngine.open(null, null,
                Stream.concat(Stream.of("datasources.primary.driver=memory"), assignments.stream()).toList(),
                NativeEngine.IGNORE_ENVIRONMENT | NativeEngine.QUEUE_LOG);
    }
}
