// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.Idempotent;
import io.nebis.spring.support.NebisStartupException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotation;

/** A method does not say something that only its author knows. The error shows its completed annotation. */
final class MissingDeclarations extends NebisStartupException {
    private static final long serialVersionUID = 1L;

    /**
     * One thing that a method must say.
     *
     * @param attribute with {@code value}, what keeps the method's records and behaviour
     * @param remedy the choices, in the same words for all methods
     */
    record Missing(String problem, String attribute, Object value, String remedy) {
        static final Missing EFFECTS = new Missing("it does not say what it changes", "effects", "external",
                "Set effects = \"database\" on a method that changes only rows, through the application's data sources "
                + "and on its own thread. Set effects = \"external\" on any other; it then runs at most once. "
                + "nebis.idempotent.effects sets one of them for all methods.");
    }

    MissingDeclarations(Method method, Idempotent annotation, List<Missing> missing) {
        super("@Idempotent cannot protect " + StartupChecks.describe(method) + ": "
                + missing.stream().map(Missing::problem).collect(Collectors.joining("; ")) + ".\n    "
                + completed(annotation, missing),
                missing.stream().map(Missing::remedy).collect(Collectors.joining("\n")));
    }

    private static String completed(Idempotent annotation, List<Missing> missing) {
        Map<String, Object> attributes = new TreeMap<>(MergedAnnotation.from(annotation).filterDefaultValues().asMap());
        missing.forEach(one -> attributes.merge(one.attribute(), one.value(), (old, added) ->
                old instanceof Object[] list ? Stream.concat(Arrays.stream(list), Stream.of(added)).toArray() : added));
        return attributes.entrySet().stream().map(one -> one.getKey() + " = " + literal(one.getValue()))
                .collect(Collectors.joining(", ", "@Idempotent(", ")"));
    }

    private static String literal(Object value) {
        if (value instanceof Object[] list) {
            return Arrays.stream(list).map(MissingDeclarations::literal).collect(Collectors.joining(", ", "{", "}"));
        }
        if (value instanceof String text) {
            return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
        }
        return value instanceof Class<?> type ? type.getCanonicalName() + ".class" : value.toString();
    }
}
