// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.boot.NebisStartupException;
import io.nebis.spring.checks.StartupChecks;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.stream.Collectors;

/** Methods do not say what they change, and nothing else about them implies it. */
final class MissingEffectsException extends NebisStartupException {
    private static final long serialVersionUID = 1L;

    MissingEffectsException(Collection<Method> methods) {
        super("These @Idempotent methods do not say what they change: " + methods.stream()
                .map(StartupChecks::describe).distinct().sorted().collect(Collectors.joining(", ")) + ".",
                "Set effects = \"database\" on a method that changes only rows, through the application's data sources "
                + "and on its own thread. Set effects = \"external\" on any other; it then runs at most once. "
                + "nebis.idempotent.effects sets one of them for all methods.");
    }
}
