// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.declare.MissingDeclarations.Missing;
import io.nebis.spring.key.ExpressionKey;
import io.nebis.spring.key.HeaderReader;
import io.nebis.spring.key.KeyParts;
import io.nebis.spring.key.KeySource;
import io.nebis.spring.key.ParameterKey;
import io.nebis.spring.key.Parameters;
import io.nebis.spring.value.ReturnTypes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What a method says about its key. Nebis does not guess what makes two calls the same, for how long, or for whom. */
public final class DeclaredKey {
    /** A method without a scope has had "caller", whatever the login. The scope is a part of each record's key. */
    private static final String KEEP_RECORDS = "If the method already has records, set scope = \"caller\", which keeps "
            + "them. With another scope, their retries would run again.";
    private static final Missing KEY = new Missing("it has no key, so a second call with equal arguments would not run",
            "settings", "key-rule=all-parameters",
            "Name what identifies a call, as in keyExpression = \"#orderId\", or set a window for double clicks. "
            + "Use key-rule=all-parameters only if equal arguments always mean a repeat; it keeps the existing "
            + "records.");
    private static final Missing RETENTION = new Missing("it does not say for how long its key can be repeated",
            "recordExpireHours", 24,
            "After the retention, the same key runs again. Set recordExpireHours to the longest time after which a "
            + "repeat can come, or nebis.idempotent.record-expire-hours for all methods.");
    private static final Missing SCOPE = new Missing(
            "its key comes from its arguments, and two users, or a user and a job, could each run it once", "scope",
            "caller", KEEP_RECORDS + " A new method can have scope = \"public\" to run it once for all, \"tenant\" "
            + "for each tenant, or \"caller\" for each user.");
    private static final Missing REACTIVE_SCOPE = new Missing(
            "it cannot see the caller in the Reactor context, so users could share its keys", "scope", "caller",
            KEEP_RECORDS + " A new method should return a Mono, or put the user into the key and set "
            + "scope = \"public\".");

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

    private final DeclaredMethod method;
    private final OperationPolicy policy;
    private final Collaborators shared;
    private final Parameters parameters;
    private final HeaderReader headers;
    private final KeySource ownKey;
    private final BusinessFields fields;

    DeclaredKey(DeclaredMethod method, Collaborators shared) {
        this.method = method;
        this.shared = shared;
        policy = method.policy();
        parameters = new Parameters(method.method());
        headers = new HeaderReader(parameters);
        ownKey = method.isStep() ? null : chooseKey(method.annotation().keyExpression());
        fields = new BusinessFields(policy, this::parse);
    }

    public Parameters parameters() {
        return parameters;
    }

    public HeaderReader headers() {
        return headers;
    }

    /** Returns null if the engine finds the key. */
    public KeySource ownKey() {
        return ownKey;
    }

    public BusinessFields fields() {
        return fields;
    }

    public boolean hasBusinessKey() {
        return ownKey != null && !(ownKey instanceof Generated);
    }

    public ExpressionKey parse(String expression) {
        return new ExpressionKey(expression, parameters, headers, shared.callers(), shared.expressions());
    }

    /** Returns the settings with which the operation is registered. */
    public List<String> settings() {
        List<String> settings = new ArrayList<>(fields.settings());
        settings.add("spring=true");
        if (method.isStep()) {
            return settings;
        }
        if (policy.requested("max-request-bytes") == null) {
            settings.add("max-request-bytes=64MiB"); // the application has accepted the arguments already
        }
        settings.add("request-forms=true");
        settings.add("only-arguments=" + hasOnlyArguments());
        settings.addAll(shared.identity());
        if (ownKey != null) {
            settings.add("own-key=" + ownKey.description());
        }
        return settings;
    }

    List<Missing> missing() {
        List<Missing> missing = new ArrayList<>();
        if (method.isStep()) {
            return missing;
        }
        if (hasOnlyArguments() && !namesKey()) {
            missing.add(KEY);
        }
        if (ruleOnArguments().isPresent() && policy.requested("record-expire-hours") == null
                && policy.requested("record-expire-millis") == null) {
            missing.add(RETENTION);
        }
        if (policy.requested("scope") == null && method.kind() != MethodKind.LISTENER) {
            missingScope().ifPresent(missing::add);
        }
        return missing;
    }

    /** Returns whether neither a client's key nor a message's id can reach the method, unless it names one. */
    private boolean hasOnlyArguments() {
        return method.kind() == MethodKind.SERVICE && !method.isStep() && !method.entryPoint().ownsKeyHeader()
                && !EntryPointChecks.isStreamConsumer(method);
    }

    /** Returns the rule of a key that is a part of the arguments, such as an order's number. */
    Optional<String> ruleOnArguments() {
        if (ownKey != null) {
            return Optional.of(ownKey).filter(KeySource::readsArguments).map(KeySource::description);
        }
        return Optional.ofNullable(policy.keySource("key-expression"))
                .or(() -> Optional.ofNullable(policy.keySource("key-fields")));
    }

    private boolean namesKey() {
        return ownKey != null || policy.hasWindow() || "article".equalsIgnoreCase(policy.requested("profile"))
                || OperationPolicy.KEY_SOURCES.stream().map(policy::keySource)
                        .anyMatch(source -> source != null && !"automatic".equalsIgnoreCase(source));
    }

    /** Only the application knows whether a key means the same to all who call. */
    private Optional<Missing> missingScope() {
        if (ruleOnArguments().filter(rule -> !rule.contains("#principal")).isPresent() && shared.callers().hasUsers()) {
            return Optional.of(SCOPE);
        }
        boolean hidesCaller = method.kind() == MethodKind.SERVICE && !ReturnTypes.returnsMono(method.method())
                && shared.hasWebFlux();
        return hidesCaller ? Optional.of(REACTIVE_SCOPE) : Optional.empty();
    }

    private KeySource chooseKey(String expression) {
        KeySource fromExpression = expression.isEmpty() ? null : parse(expression);
        KeySource fromParameters = ParameterKey.find(parameters, this::parse);
        long sources = OperationPolicy.KEY_SOURCES.stream().filter(key -> policy.inAnnotation(key) != null).count()
                + (fromExpression == null ? 0 : 1) + (fromParameters == null ? 0 : 1);
        if (sources > 1) {
            throw new IllegalArgumentException("it has more than one source of the key; keep one of keyExpression, "
                    + "keyFromHeader, keyFromToken, keyGenerator and @IdempotentKey");
        }
        if (OperationPolicy.KEY_SOURCES.stream().anyMatch(key -> policy.inSection(key) != null)) {
            return generated(policy.inSection("key-generator"));
        }
        if (fromExpression != null || fromParameters != null) {
            return fromExpression != null ? fromExpression : fromParameters;
        }
        return generated(sources == 1 ? policy.inAnnotation("key-generator") : policy.inGeneral("key-generator"));
    }

    private KeySource generated(String name) {
        return policy.namesBean("key-generator", name)
                ? new Generated(name, shared.beans().getBean(name, IdempotentKeyGenerator.class)) : null;
    }
}
