// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.jni.Behaviour;
import io.nebis.jni.NativeEngine;
import io.nebis.jni.NativeLibrary;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.DeclaredOperations;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Which connections the application's protected methods need to have watched. It is read from the properties and the
 * annotations, because the engine's settings need the data sources and do not exist yet.
 */
enum WatchLevel {
    NONE,
    /** Those that an attempt opens: {@code defaults} is "0.3" or later. */
    ATTEMPTS,
    /** Also those that are open before, such as that of a caller's transaction: methods declare their effects. */
    ALL;

    static WatchLevel of(ConfigurableListableBeanFactory beans, Environment environment) {
        if (beans.getBeanNamesForType(NativeEngine.class, true, false).length == 0) {
            return NONE;
        }
        List<Idempotent> annotations = DeclaredOperations.annotations(beans);
        if (properties(environment, "effects").findAny().isPresent() || hasSetting(annotations, "effects")
                || annotations.stream().anyMatch(annotation -> !annotation.effects().isEmpty())) {
            return ALL;
        }
        List<Behaviour> behaviours = Stream.concat(properties(environment, "defaults"),
                Stream.ofNullable(Binder.get(environment).bind("nebis.defaults", String.class).orElse(null)))
                .flatMap(text -> resolve(text, environment).stream()).toList();
        if (behaviours.contains(Behaviour.REQUIRES_EFFECTS)) {
            return ALL;
        }
        return behaviours.contains(Behaviour.RETRIES_UNCOMMITTED_FAILURES) || hasSetting(annotations, "defaults")
                ? ATTEMPTS : NONE;
    }

    /** Returns a key's general value and those of all operations. */
    private static Stream<String> properties(Environment environment, String key) {
        Binder binder = Binder.get(environment);
        return Stream.of("nebis.idempotent", "forgeadmin.idempotent")
                .flatMap(prefix -> binder.bind(prefix, Bindable.mapOf(String.class, String.class)).orElse(Map.of())
                        .entrySet().stream())
                .filter(entry -> entry.getKey().endsWith(key)).map(Map.Entry::getValue);
    }

    private static boolean hasSetting(List<Idempotent> annotations, String key) {
        return annotations.stream().flatMap(annotation -> Arrays.stream(annotation.settings()))
                .anyMatch(setting -> setting.strip().startsWith(key));
    }

    private static Set<Behaviour> resolve(String text, Environment environment) {
        NativeLibrary.load(environment.getProperty(NativeLibrary.PATH_PROPERTY),
                environment.getProperty(NativeLibrary.EXTRACT_TO_PROPERTY));
        return Behaviour.of(text);
    }
}
