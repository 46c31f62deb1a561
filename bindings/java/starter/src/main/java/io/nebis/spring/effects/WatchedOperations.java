// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Defaults;
import io.nebis.jni.NativeEngine;
import io.nebis.jni.NativeLibrary;
import io.nebis.spring.boot.DeclaredOperations;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Looks for {@code defaults} of "0.3" or later, with which writes are watched. The engine's settings do not exist yet,
 * because they need the data sources.
 */
final class WatchedOperations {
    private WatchedOperations() { }

    static boolean exist(ConfigurableListableBeanFactory beans, Environment environment) {
        return beans.getBeanNamesForType(NativeEngine.class, true, false).length > 0
                && (inProperties(environment) || inAnnotations(beans));
    }

    private static boolean inProperties(Environment environment) {
        Binder binder = Binder.get(environment);
        Stream<String> inSections = Stream.of("nebis.idempotent", "forgeadmin.idempotent")
                .flatMap(prefix -> binder.bind(prefix, Bindable.mapOf(String.class, String.class)).orElse(Map.of())
                        .entrySet().stream())
                .filter(entry -> entry.getKey().endsWith("defaults")).map(Map.Entry::getValue);
        return Stream.concat(Stream.ofNullable(binder.bind("nebis.defaults", String.class).orElse(null)), inSections)
                .anyMatch(text -> {
                    NativeLibrary.load(environment.getProperty(NativeLibrary.PATH_PROPERTY),
                            environment.getProperty(NativeLibrary.EXTRACT_TO_PROPERTY));
                    return Defaults.parse(text).includes(Defaults.V0_3);
                });
    }

    private static boolean inAnnotations(ConfigurableListableBeanFactory beans) {
        return DeclaredOperations.annotations(beans).stream().flatMap(one -> Arrays.stream(one.settings()))
                .anyMatch(setting -> setting.strip().startsWith("defaults"));
    }
}
