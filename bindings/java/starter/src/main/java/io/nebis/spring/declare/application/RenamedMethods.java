// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.application;

import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.EngineJson;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Refuses a start at which a method is new, while one without a {@code bizType} is gone and still has records. The
 * class path says whether a method is gone, because an instance with another profile may only lack its bean.
 */
public final class RenamedMethods {
    /** What the store keeps about an operation's method. */
    private record Source(String operation, String service, String type, String method, boolean hasDefaultName,
                          String application, String program) {
        static Source read(String text) {
            Map<String, Object> json = text.startsWith("{") ? EngineJson.parseMap(text) : Map.of();
            return new Source(text(json, "operation"), text(json, "service"), text(json, "class"), text(json, "method"),
                    Boolean.TRUE.equals(json.get("default_name")), text(json, "application"), text(json, "program"));
        }

        String write() {
            return EngineJson.write(Map.of("operation", operation, "service", service, "class", type, "method", method,
                    "default_name", hasDefaultName, "application", application, "program", program));
        }

        private static String text(Map<String, Object> json, String name) {
            return Objects.toString(json.get(name), "");
        }
    }

    private final List<IdempotentMethod> methods;
    private final Collaborators shared;

    private RenamedMethods(List<IdempotentMethod> methods, Collaborators shared) {
        this.methods = methods.stream().filter(method -> !method.isStep())
                .sorted(Comparator.comparing(IdempotentMethod::name)).toList();
        this.shared = shared;
    }

    /** Call it when all methods are registered. It notes them for the next start. */
    public static void check(List<IdempotentMethod> methods, Collaborators shared) {
        if (!shared.application().isEmpty() || !shared.program().isEmpty()) {
            new RenamedMethods(methods, shared).check();
        }
    }

    private void check() {
        Map<String, String> known = shared.engine().sources();
        Set<String> inUse = methods.stream().flatMap(method -> Stream.concat(Stream.of(method.name()),
                method.operation().list("previous-names").stream())).collect(Collectors.toSet());
        Map<String, Source> gone = new TreeMap<>();
        known.forEach((name, text) -> gone.put(name, Source.read(text)));
        gone.values().removeIf(source -> !source.hasDefaultName() || inUse.contains(source.operation())
                || !isOfThisApplication(source) || isDeclared(source));

        Map<String, String> notes = new TreeMap<>();
        gone.keySet().forEach(name -> notes.put(name, ""));
        for (IdempotentMethod method : methods) {
            String name = method.storedName();
            Source source = sourceOf(method);
            if (!known.containsKey(name)) {
                checkNew(method, gone.values().stream().filter(one -> one.service().equals(source.service()))
                        .map(Source::operation).toList());
            }
            notes.put(name, source.write());
        }
        try {
            shared.engine().noteSources(notes);
        } catch (NativeException e) {
            LogFactory.getLog(RenamedMethods.class).debug("The next start repeats the check for renamed methods", e);
        }
    }

    private static void checkNew(IdempotentMethod method, List<String> gone) {
        try {
            method.operation().checkRenamed(gone);
        } catch (NativeException e) {
            throw StartupChecks.refusal(method.method(), !"records-hidden".equals(e.code()) ? e.getMessage()
                    : "it is new, and a method without a bizType is gone. If you have renamed or moved one, set its "
                    + "earlier name, as in bizType = \"" + gone.get(0) + "\". " + e.getMessage(), e);
        }
    }

    private Source sourceOf(IdempotentMethod method) {
        return new Source(method.name(), method.operation().setting("service"), method.targetClass().getName(),
                method.method().getName(), method.annotation().bizType().isEmpty(), shared.application(),
                shared.program());
    }

    /** An application without a name may have moved to another package, with its main class. */
    private boolean isOfThisApplication(Source source) {
        if (methods.stream().noneMatch(method -> method.operation().setting("service").equals(source.service()))) {
            return false;
        }
        if (!source.application().isEmpty() && !shared.application().isEmpty()) {
            return source.application().equals(shared.application());
        }
        if (source.program().isEmpty() || !haveSameSimpleName(source.program(), shared.program())) {
            return false;
        }
        return source.program().equals(shared.program()) || methods.stream().anyMatch(method ->
                haveSameSimpleName(source.type(), method.targetClass().getName())
                        && method.method().getName().equals(source.method()));
    }

    private static boolean haveSameSimpleName(String one, String other) {
        return one.substring(one.lastIndexOf('.') + 1).equals(other.substring(other.lastIndexOf('.') + 1));
    }

    private boolean isDeclared(Source source) {
        try {
            Class<?> type = ClassUtils.forName(source.type(), shared.beans().getBeanClassLoader());
            return Arrays.stream(ReflectionUtils.getUniqueDeclaredMethods(type))
                    .filter(method -> method.getName().equals(source.method()))
                    .map(method -> AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class))
                    .anyMatch(annotation -> annotation != null && annotation.bizType().isEmpty());
        } catch (ClassNotFoundException | LinkageError | IllegalStateException cannotRunHere) {
            return false;
        }
    }
}
