// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.NativeOperation;
import io.nebis.jni.Request;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.key.ExpressionKey;
import io.nebis.spring.key.HeaderReader;
import io.nebis.spring.key.KeyParts;
import io.nebis.spring.key.KeySource;
import io.nebis.spring.key.ParameterKey;
import io.nebis.spring.key.Parameters;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.springframework.expression.EvaluationException;

/** Turns the calls of one method into the engine's requests: key, arguments, headers and caller. */
final class RequestBuilder {
    private record Generated(String bean, IdempotentKeyGenerator generator) implements KeySource {
        @Override
        public String description() {
            return "bean " + bean;
        }

        @Override
        public String key(IdempotentInvocation invocation, KeyParts parts) {
            String key = generator.generate(invocation);
            return key == null || key.isBlank() ? null : key;
        }
    }

    private final Collaborators shared;
    private final Parameters parameters;
    private final HeaderReader headers;
    private final MethodKind kind;
    private final KeySource ownKey;
    private KeyParts keyParts;
    /** The headers that the engine reads; null if it may read any. */
    private List<String> headerNames;

    RequestBuilder(IdempotentMethod method, MethodKind kind, OperationPolicy policy, Collaborators shared) {
        this.shared = shared;
        this.kind = kind;
        parameters = new Parameters(method.method());
        headers = new HeaderReader(parameters);
        ownKey = chooseKey(method.annotation().keyExpression(), policy);
    }

    List<String> settings(OperationPolicy policy) {
        if (ownKey == null) {
            return List.of();
        }
        String rule = "own-key=" + ownKey.description();
        // As with the engine's own expressions: the client has no other key for a corrected request.
        boolean businessKey = !(ownKey instanceof Generated)
                && "automatic".equals(Objects.toString(policy.requested("corrected-requests"), "automatic"));
        return businessKey ? List.of(rule, "corrected-requests=allow") : List.of(rule);
    }

    /** Reads the effective settings, and refuses those that this method cannot serve. */
    void registered(NativeOperation operation) {
        List<String> noise = new ArrayList<>(List.of("clientRequestTime"));
        for (String pointer : ProtectedMethod.list(operation, "noise")) {
            String[] levels = pointer.split("/");
            if (levels.length == 3) {
                noise.add(levels[2]);
            }
        }
        keyParts = new KeyParts(shared.argumentJson(), noise);

        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        names.addAll(ProtectedMethod.list(operation, "key-from-header"));
        ProtectedMethod.list(operation, "key-from-token").stream().limit(1).forEach(names::add);
        boolean keyInHeader = !names.isEmpty();
        if (keyInHeader && kind == MethodKind.LISTENER && !headers.readsMessages()) {
            throw new IllegalArgumentException("the key is in the header " + names + ", but no parameter has the "
                    + "message's headers; add a parameter with @Header or @Headers, or take the whole message");
        }
        boolean engineComputes = ownKey == null
                && !(operation.setting("key-expression") + operation.setting("key-generator")).isEmpty();
        if (ownKey == null && !keyInHeader && !engineComputes && operation.setting("key-fields").isEmpty()) {
            if (parameters.hideInput()) {
                throw new IllegalArgumentException("it reads its input from a stream or the raw request, so its "
                        + "arguments do not identify a request; set keyFromHeader or keyExpression");
            }
            // A service may be called several times for one HTTP request, so it does not inherit that request's key.
            if (kind != MethodKind.SERVICE) {
                names.addAll(List.of("Idempotency-Key", "X-Idempotent-Token"));
            } else if (!parameters.anyHashed()) {
                throw new IllegalArgumentException("it has no argument that identifies a request; add one, or set "
                        + "keyGenerator or keyFromHeader");
            }
        }
        names.addAll(ProtectedMethod.list(operation, "scope-header"));
        names.addAll(ProtectedMethod.list(operation, "hash-headers"));
        if (kind == MethodKind.CONTROLLER) {
            // The engine warns about credentials without a principal, and puts the request id in problem documents.
            names.addAll(List.of("Authorization", "X-Request-Id"));
        }
        headerNames = engineComputes ? null : List.copyOf(names);
    }

    Request build(IdempotentInvocation invocation) {
        Request request = new Request().principal(shared.caller().principal()).tenant(shared.caller().tenant());
        Object[] arguments = invocation.arguments();
        try {
            request.arguments(shared.argumentJson().write(parameters.names(), parameters.hashed(), arguments));
            if (ownKey != null) {
                request.key(ownKey.key(invocation, keyParts));
            }
        } catch (IOException e) {
            throw misconfigured(invocation, "its arguments cannot be hashed; mark the fields that form a cycle or are "
                    + "not data as transient or @JsonIgnore", e);
        } catch (EvaluationException e) {
            throw misconfigured(invocation, "its key expression failed: " + e.getMessage(), e);
        }
        headers.visit(arguments, headerNames, (name, value) -> {
            request.header(name, value);
            if ("X-Request-Id".equalsIgnoreCase(name)) {
                request.requestId(value);
            }
        });
        return request;
    }

    String header(Object[] arguments, String name) {
        List<String> values = new ArrayList<>(1);
        headers.visit(arguments, List.of(name), (unused, value) -> values.add(value));
        return values.isEmpty() ? null : values.get(0);
    }

    private static IdempotentException misconfigured(IdempotentInvocation invocation, String what, Exception cause) {
        return new IdempotentException("misconfigured", "operation '" + invocation.bizType() + "': " + what, 0, null,
                cause);
    }

    /** Returns null if the engine finds the key. */
    private KeySource chooseKey(String expression, OperationPolicy policy) {
        Function<String, KeySource> parse = source ->
                new ExpressionKey(source, parameters, headers, shared.caller(), shared.expressions());
        KeySource fromExpression = expression.isEmpty() ? null : parse.apply(expression);
        KeySource fromParameters = ParameterKey.find(parameters, parse);
        long sources = OperationPolicy.KEY_SOURCES.stream().filter(key -> policy.inAnnotation(key) != null).count()
                + (fromExpression == null ? 0 : 1) + (fromParameters == null ? 0 : 1);
        if (sources > 1) {
            throw new IllegalArgumentException("it has more than one source of the key; keep one of keyExpression, "
                    + "keyFromHeader, keyFromToken, keyGenerator and @IdempotentKey");
        }
        if (OperationPolicy.KEY_SOURCES.stream().anyMatch(key -> policy.inSection(key) != null)) {
            return generated(policy.inSection("key-generator"), policy);
        }
        if (fromExpression != null || fromParameters != null) {
            return fromExpression != null ? fromExpression : fromParameters;
        }
        return generated(sources == 1 ? policy.inAnnotation("key-generator") : policy.inGeneral("key-generator"),
                policy);
    }

    private KeySource generated(String name, OperationPolicy policy) {
        return policy.namesBean("key-generator", name)
                ? new Generated(name, shared.beans().getBean(name, IdempotentKeyGenerator.class)) : null;
    }
}
