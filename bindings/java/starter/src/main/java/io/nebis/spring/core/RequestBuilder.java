// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import com.fasterxml.jackson.databind.JsonNode;
import io.nebis.jni.NativeException;
import io.nebis.jni.NativeOperation;
import io.nebis.jni.Request;
import io.nebis.jni.Status;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.caller.CallerScope;
import io.nebis.spring.caller.Visitor;
import io.nebis.spring.json.ArgumentSubstitutes;
import io.nebis.spring.json.FileDigests;
import io.nebis.spring.json.IgnoredFields;
import io.nebis.spring.json.Noise;
import io.nebis.spring.key.ArgumentForm;
import io.nebis.spring.key.ControllerInput;
import io.nebis.spring.key.ExpressionKey;
import io.nebis.spring.key.HeaderReader;
import io.nebis.spring.key.KeyNoise;
import io.nebis.spring.key.KeyParts;
import io.nebis.spring.key.KeySource;
import io.nebis.spring.key.NoiseNames;
import io.nebis.spring.key.ParameterKey;
import io.nebis.spring.key.Parameters;
import io.nebis.spring.method.MethodKind;
import io.nebis.spring.method.ReturnTypes;
import io.nebis.spring.method.ValueCodec;
import io.nebis.spring.steps.Step;
import io.nebis.spring.steps.StepArguments;
import io.nebis.spring.web.BodyUse;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import io.nebis.spring.web.TaskHeaders;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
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

    /**
     * A call as the engine gets it.
     *
     * @param visitor null unless an anonymous sender has its own window
     * @param ignored null unless the key is a hash of arguments that the application's code has made
     */
    record Built(Request request, boolean keyIsContent, boolean keyIsHeader, Visitor visitor, IgnoredFields ignored) { }

    private static final byte[] NO_ARGUMENTS = {'{', '}'};

    private final Collaborators shared;
    private final OperationPolicy policy;
    private final ControllerInput input;
    private final boolean returnsNothing;
    private final boolean returnsMono;
    private final boolean webFlux;
    private final boolean independent;
    private final Parameters parameters;
    private final HeaderReader headers;
    private final MethodKind kind;
    private final CallerScope.Entry entry;
    /** A service may be called several times for one request, so it does not inherit that request's key. */
    private final boolean ownsKeyHeader;
    private final KeySource ownKey;
    private final KeyDeclarations declarations;
    private final BusinessFields fields;
    private final boolean isStep;
    /** Null unless the method is a step in a loop. */
    private final KeySource item;
    /** Null unless the method is a step. */
    private final StepArguments stepArguments;
    private NativeOperation operation;
    private NoiseNames noiseNames;
    private KeyNoise noise;
    private Noise argumentNoise;
    private KeyParts keyParts;
    /** Null until the application has protobuf messages among its arguments. */
    private volatile ArgumentForm messageForm;
    private List<String> keyHeaders = List.of();
    private CallerScope scope;
    private BodyUse bodyUse = BodyUse.NONE;
    private boolean bare;
    private boolean keyIsAllParameters;
    private boolean keyIsToken;
    private boolean keyInHeader;
    /** The headers that the engine reads; null if it may read any. */
    private List<String> headerNames;

    RequestBuilder(ProtectedMethod method, MethodKind kind, OperationPolicy policy, Collaborators shared) {
        this.shared = shared;
        this.kind = kind;
        ownsKeyHeader = kind != MethodKind.SERVICE || method.entryPoint().ownsKeyHeader();
        this.policy = policy;
        returnsMono = ReturnTypes.returnsMono(method.method());
        returnsNothing = ValueCodec.valueType(method.method(), method.targetClass()) == void.class
                || returnsMono && ValueCodec.storedClass(method.method(), method.targetClass()) == Void.class;
        webFlux = shared.beans().containsBean(IdempotentConfiguration.WEBFLUX_FILTER);
        independent = method.annotation().independent();
        parameters = new Parameters(method.method());
        input = kind == MethodKind.CONTROLLER ? new ControllerInput(parameters, method.targetClass()) : null;
        headers = new HeaderReader(parameters);
        entry = switch (method.kind()) {
            case CONTROLLER -> CallerScope.Entry.CONTROLLER;
            case LISTENER -> CallerScope.Entry.LISTENER;
            case SERVICE -> readsMessages() ? CallerScope.Entry.SERVICE_WITH_MESSAGE : CallerScope.Entry.SERVICE;
        };
        isStep = method.step().isPresent();
        item = method.step().map(Step::itemExpression).filter(source -> !source.isEmpty())
                .map(this::parse).orElse(null);
        stepArguments = isStep ? new StepArguments(method, shared.valueJson().fields(), this::parse) : null;
        ownKey = isStep ? null : chooseKey(method.annotation().keyExpression());
        if (hasBusinessKey()) {
            policy.allowCorrectedRequests(); // the client has no other key for one
        }
        fields = new BusinessFields(policy, this::parse);
        declarations = new KeyDeclarations(method, policy, shared, ownKey);
    }

    List<String> settings() {
        List<String> settings = new ArrayList<>(fields.settings());
        settings.add("spring=true");
        if (isStep) {
            return settings;
        }
        if (policy.requested("max-request-bytes") == null) {
            settings.add("max-request-bytes=64MiB"); // the application has accepted the arguments already
        }
        settings.add("request-forms=true");
        settings.add("only-arguments=" + declarations.hasOnlyArguments());
        settings.addAll(shared.identity());
        if (ownKey != null) {
            settings.add("own-key=" + ownKey.description());
        }
        return settings;
    }

    KeyDeclarations declarations() {
        return declarations;
    }

    boolean seesHttp() {
        return webFlux || CurrentRequest.hasServlets();
    }

    boolean readsMessages() {
        return headers.readsMessages();
    }

    /** Returns the headers that the settings name for the key. */
    List<String> keyHeaders() {
        return keyHeaders;
    }

    boolean hasOwnKey() {
        return ownKey != null;
    }

    /** Returns false if the application leaves the choice of the key to Nebis. */
    boolean hasNamedKey() {
        return !bare || policy.hasWindow();
    }

    /** Returns whether a listener's key is the id of its message. A window is meant for equal content. */
    boolean usesMessageIds() {
        return bare && !policy.hasWindow();
    }

    StepArguments stepArguments() {
        return stepArguments;
    }

    BodyUse bodyUse() {
        return bodyUse;
    }

    /** Reads the effective settings, and refuses those that this method cannot serve. */
    void registered(NativeOperation registered) {
        operation = registered;
        noiseNames = new NoiseNames(operation.list("noise"));
        keyParts = new KeyParts(shared.argumentJson(), noiseNames::removeFrom);
        noise = new KeyNoise(operation.argumentNoise().stream().filter(pointer -> !noiseNames.cover(pointer)).toList(),
                input != null, parameters, shared.argumentJson());
        if (isStep) {
            return;
        }

        argumentNoise = Noise.of(operation.argumentNoise());
        keyIsAllParameters = "all-parameters".equals(operation.setting("key-rule"));
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        names.addAll(operation.list("key-from-header"));
        operation.list("key-from-token").stream().limit(1).forEach(names::add);
        keyHeaders = List.copyOf(names);
        keyInHeader = !names.isEmpty();
        if (entry == CallerScope.Entry.SERVICE) {
            shared.beans().getBeanProvider(TaskHeaders.class).ifAvailable(tasks -> tasks.carry(keyHeaders));
        }
        if (keyInHeader && kind == MethodKind.LISTENER && !headers.readsMessages()) {
            throw new IllegalArgumentException("the key is in the header " + names + ", but no parameter has the "
                    + "message's headers; add a parameter with @Header or @Headers, or take the whole message");
        }
        boolean engineComputes = ownKey == null
                && !(operation.setting("key-expression") + operation.setting("key-generator")).isEmpty();
        bare = ownKey == null && !keyInHeader && !engineComputes && operation.setting("key-fields").isEmpty();
        keyIsToken = !operation.setting("key-from-token").isEmpty();
        if (input != null && seesHttp()) {
            bodyUse = parameters.readsRequest() ? BodyUse.STREAM : BodyUse.ARGUMENTS;
        }
        boolean businessKey = !bare && !keyInHeader;
        scope = new CallerScope(shared.callers(), operation, entry,
                businessKey && returnsNothing && kind != MethodKind.CONTROLLER);
        if (bare) {
            if (parameters.hideInput() && bodyUse == BodyUse.NONE) {
                throw new IllegalArgumentException("it reads its input from a stream or the raw request, so its "
                        + "arguments do not identify a request; set keyFromHeader or keyExpression");
            }
            if (ownsKeyHeader) {
                names.addAll(List.of("Idempotency-Key", "X-Idempotent-Token"));
            } else if (!parameters.anyHashed()) {
                throw new IllegalArgumentException("it has no argument that identifies a request; add one, or set "
                        + "keyGenerator or keyFromHeader");
            }
        }
        if ((bare || keyIsAllParameters) && input != null && input.readsSession()) {
            throw new IllegalArgumentException("its key is its content, but it also reads the session, so the same "
                    + "form with another cart in the session would not run. Name the key, as with keyExpression = "
                    + "\"#cartId\" or keyFromHeader = \"Idempotency-Key\". To keep the keys, send all that tells "
                    + "two requests apart in the form, and replace an HttpSession parameter by the field "
                    + "`@Autowired HttpSession session`");
        }
        names.addAll(operation.list("scope-header"));
        names.addAll(operation.list("hash-headers"));
        if (kind != MethodKind.LISTENER) {
            names.add("X-Request-Id"); // for problem documents and IdempotentContext
        }
        headerNames = engineComputes ? null : List.copyOf(names);
    }

    Built build(Invocation invocation) {
        if (isStep) {
            return buildStep(invocation);
        }
        Request request = new Request();
        Object[] arguments = invocation.arguments();
        boolean takesHeaderKey = bare && ownsKeyHeader;
        boolean token = keyIsToken || takesHeaderKey && shared.settings().signsTokens()
                && header(arguments, "X-Idempotent-Token") != null;
        boolean keyIsContent = bare && !token && !(takesHeaderKey && header(arguments, "Idempotency-Key") != null);
        boolean anonymous = scope.apply(request, token);
        Visitor visitor = null;
        if (keyIsContent || invocation.owner().hasWindow()) {
            addSeries(request);
        }
        if (keyIsContent) {
            visitor = anonymous ? invocation.owner().visitors().identify(request, invocation) : null;
        }
        if (webFlux && !returnsMono && bare && kind == MethodKind.CONTROLLER) {
            request.headersAreNew();
        }
        Request afterAdvice;
        AtomicBoolean keyIsHash = new AtomicBoolean(keyIsContent || keyIsAllParameters);
        try {
            afterAdvice = FileDigests.sharedIn(() -> addContent(request, invocation, keyIsContent));
            if (ownKey != null) {
                addOwnKey(request, invocation, () -> keyIsHash.set(true));
            }
            addMessageForms(request, invocation, keyIsContent || keyIsAllParameters);
        } catch (IOException e) {
            throw misconfigured(invocation, "its arguments cannot be hashed; pass ids or a form in place of entities "
                    + "that JPA has loaded, or mark the fields that form a cycle or are not data as @JsonIgnore", e);
        } catch (EvaluationException e) {
            throw misconfigured(invocation, "its key expression failed: " + e.getMessage(), e);
        }
        fields.addTo(request, invocation, keyParts);
        headers.visit(arguments, headerNames, (name, value) -> {
            request.header(name, value);
            if ("X-Request-Id".equalsIgnoreCase(name)) {
                request.requestId(value);
            }
        });
        if (keyInHeader && entry == CallerScope.Entry.SERVICE && invocation.request() == InboundRequest.NONE) {
            TaskHeaders.ofSubmitter().headers(keyHeaders, request::header);
        }
        if (afterAdvice != null && !wasRecordedAsSent(request)) {
            request.replaceReceived(afterAdvice);
        }
        return new Built(request, keyIsContent, keyInHeader || bare && !keyIsContent, visitor,
                keyIsHash.get() ? ignoredFields(invocation) : null);
    }

    /** A client or a broker cannot send an ignored field, so its value says nothing about their requests. */
    private IgnoredFields ignoredFields(Invocation invocation) {
        return invocation.exchange() != null || invocation.owner().kind() == MethodKind.LISTENER ? null
                : new IgnoredFields(parameters.names(), parameters.hashed(), invocation.arguments(), argumentNoise,
                        shared.valueJson().fields());
    }

    /** {@code onObject} runs if the key has the hash of an object. */
    private void addOwnKey(Request request, Invocation invocation, Runnable onObject) {
        AtomicBoolean hadNoise = new AtomicBoolean();
        String key = ownKey.key(invocation, new KeyParts(shared.argumentJson(), object -> {
            onObject.run();
            if (noise.isEmpty()) {
                return noiseNames.removeFrom(object);
            }
            JsonNode before = noiseNames.removeFrom(object.deepCopy());
            JsonNode after = noise.removeFrom(before, object, invocation.arguments());
            hadNoise.compareAndSet(false, !after.equals(before));
            return after;
        }));
        request.key(key);
        if (hadNoise.get()) {
            request.previousKey(ownKey.key(invocation, keyParts));
        }
    }

    /** Equal protobuf messages may have other bytes, unless a broker delivers them again. */
    private void addMessageForms(Request request, Invocation invocation, boolean keyIsContent) throws IOException {
        boolean isListener = invocation.owner().kind() == MethodKind.LISTENER;
        if (shared.argumentJson().byMessageDigests() == null || request.hasReceivedForm()
                || isListener && usesMessageIds() && !keyIsAllParameters) {
            return;
        }
        if (messageForm == null) {
            messageForm = new ArgumentForm(shared.argumentJson(), parameters, operation.argumentNoise(), noiseNames,
                    invocation.owner().entryPoint().ownsKeyHeader(), isListener);
        }
        messageForm.apply(request, invocation, hasBusinessKey() ? ownKey : null, keyIsContent);
    }

    /** Says which other requests may undo this one; see {@link ReplayRules}. */
    private void addSeries(Request request) {
        Optional.ofNullable(request.sender()).map(Visitor::addressOf).ifPresent(request::clientAddress);
        if (independent) {
            request.series(operation.name());
        }
    }

    private Built buildStep(Invocation invocation) {
        String itemOfLoop;
        try {
            itemOfLoop = item == null ? null : item.key(invocation, keyParts);
        } catch (EvaluationException e) {
            throw misconfigured(invocation, "its item expression failed: " + e.getMessage(), e);
        }
        if (item != null && itemOfLoop == null) {
            throw misconfigured(invocation, "its item is null or empty; give each item an id", null);
        }
        Request request = new Request().arguments(NO_ARGUMENTS)
                .stepOf(invocation.stepCall().caller().call(), itemOfLoop);
        try {
            request.stepArguments(stepArguments.digest(invocation, invocation.stepCall()));
        } catch (EvaluationException e) {
            throw misconfigured(invocation, "an expression in `arguments` failed: " + e.getMessage(), e);
        }
        fields.addTo(request, invocation, keyParts);
        return new Built(request, false, false, null, null);
    }

    private ExpressionKey parse(String expression) {
        return new ExpressionKey(expression, parameters, headers, shared.callers(), shared.expressions());
    }

    /** An old record may have the hash of the body before the application's advice had decrypted it. */
    private boolean wasRecordedAsSent(Request request) {
        try {
            return operation.isRepeat(request);
        } catch (NativeException e) {
            if (e.status() == Status.UNAVAILABLE && "deny".equals(operation.setting("on-store-failure"))) {
                throw Problems.storeUnavailable(e);
            }
            return false; // the claim reports what is wrong with the request
        }
    }

    String header(Object[] arguments, String name) {
        List<String> values = new ArrayList<>(1);
        headers.visit(arguments, List.of(name), (unused, value) -> values.add(value));
        return values.isEmpty() ? null : values.get(0);
    }

    /** Returns the content that the application has read, if its advice has replaced what the client sent. */
    private Request addContent(Request request, Invocation invocation, boolean keyIsContent) throws IOException {
        Object[] arguments = invocation.arguments();
        String otherInput = bodyUse == BodyUse.NONE || invocation.exchange() == null ? null
                : input.otherInput(arguments, shared.argumentJson());
        Request received = otherInput == null ? null : invocation.exchange().received(otherInput);
        if (received == null && keyIsContent
                && (parameters.hideInput() || bodyUse == BodyUse.STREAM && invocation.exchange() != null)) {
            throw Problems.keyMissing();
        }
        byte[] json = NO_ARGUMENTS;
        try {
            json = shared.argumentJson().write(parameters.names(), parameters.hashed(), arguments);
        } catch (IOException e) {
            if (received == null) {
                throw e;
            }
        }
        request.arguments(json);
        if (received != null) {
            request.received(received, input.loadsArguments());
        } else if (hashChanged(arguments)) {
            request.received(new Request().arguments(json), true);
        }
        return received == null ? null : invocation.exchange().receivedAfterAdvice(otherInput);
    }

    private static boolean hashChanged(Object[] arguments) {
        for (Object argument : arguments) {
            Object sample = argument instanceof List<?> batch && !batch.isEmpty() ? batch.get(0) : argument;
            if (sample != null && ArgumentSubstitutes.hashChanged(sample.getClass())) {
                return true;
            }
        }
        return false;
    }

    private boolean hasBusinessKey() {
        return ownKey != null && !(ownKey instanceof Generated);
    }

    private static IdempotentException misconfigured(IdempotentInvocation invocation, String what, Exception cause) {
        return new IdempotentException("misconfigured", "operation '" + invocation.bizType() + "': " + what, 0, null,
                cause);
    }

    /** Returns null if the engine finds the key. */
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
