// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.request;

import com.fasterxml.jackson.databind.JsonNode;
import io.nebis.engine.NativeOperation;
import io.nebis.engine.Request;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.arguments.ArgumentSubstitutes;
import io.nebis.spring.arguments.FileDigests;
import io.nebis.spring.arguments.IgnoredFields;
import io.nebis.spring.arguments.Noise;
import io.nebis.spring.caller.CallerScope;
import io.nebis.spring.caller.SavedLogin;
import io.nebis.spring.caller.Visitor;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.EntryPointChecks;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.key.ArgumentForm;
import io.nebis.spring.key.ControllerInput;
import io.nebis.spring.key.HeaderReader;
import io.nebis.spring.key.KeyNoise;
import io.nebis.spring.key.KeyParts;
import io.nebis.spring.key.KeySource;
import io.nebis.spring.key.NoiseNames;
import io.nebis.spring.key.Parameters;
import io.nebis.spring.key.SavedArguments;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.listener.delivery.ListenerMethod;
import io.nebis.spring.steps.StepArguments;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.web.BodyUse;
import io.nebis.spring.web.InboundRequest;
import io.nebis.spring.web.TaskHeaders;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.springframework.expression.EvaluationException;
import org.springframework.util.StringUtils;

/** Turns the calls of one method into the engine's requests: key, arguments, headers and caller. */
public final class RequestBuilder {

    /**
     * A call as the engine gets it.
     *
     * @param visitor null unless an anonymous sender has its own window
     * @param ignored null unless the key is a hash of arguments that the application's code has made
     */
    public record Built(Request request, boolean keyIsContent, boolean keyIsHeader, Visitor visitor,
            IgnoredFields ignored) { }

    private static final byte[] NO_ARGUMENTS = {'{', '}'};

    private final IdempotentMethod method;
    private final NativeOperation operation;
    private final Collaborators shared;
    private final Parameters parameters;
    private final HeaderReader headers;
    /** Null if the engine finds the key. */
    private final KeySource ownKey;
    /** The kind whose rules choose the key. */
    private final MethodKind kind;
    private final CallerScope.Entry entry;
    /** A service may be called several times for one request, so it does not inherit that request's key. */
    private final boolean ownsKeyHeader;
    /** Null unless the method is a controller. */
    private final ControllerInput input;
    private final BodyUse bodyUse;
    private final NoiseNames noiseNames;
    private final KeyNoise noise;
    private final Noise argumentNoise;
    private final KeyParts keyParts;
    private final List<String> keyHeaders;
    private final boolean bare;
    private final boolean keyIsAllParameters;
    private final boolean keyIsToken;
    private final boolean keyInHeader;
    private final boolean headersAreNew;
    /** The headers that the engine reads; null if it may read any. */
    private final List<String> headerNames;
    /** Null for a step. */
    private final CallerScope scope;
    private final VisitorWindows visitors;
    /** Null unless the method is a listener. */
    private final ListenerMethod listener;
    /** Null without {@code onAbandoned}. */
    private final SavedArguments saved;
    /** Null until the application has protobuf messages among its arguments. */
    private volatile ArgumentForm messageForm;

    /** Reads the effective settings, and refuses those that this method cannot serve. */
    public RequestBuilder(IdempotentMethod method, VisitorWindows visitors, Collaborators shared) {
        this.method = method;
        this.visitors = visitors;
        this.shared = shared;
        operation = method.operation();
        parameters = method.key().parameters();
        headers = method.key().headers();
        ownKey = method.key().ownKey();
        kind = MethodKind.forKeys(method.method());
        ownsKeyHeader = kind != MethodKind.SERVICE || method.entryPoint().ownsKeyHeader();
        entry = switch (method.kind()) {
            case CONTROLLER -> CallerScope.Entry.CONTROLLER;
            case LISTENER -> CallerScope.Entry.LISTENER;
            case SERVICE ->
                headers.readsMessages() ? CallerScope.Entry.SERVICE_WITH_MESSAGE : CallerScope.Entry.SERVICE;
        };
        input = kind == MethodKind.CONTROLLER ? new ControllerInput(parameters, method.targetClass()) : null;
        bodyUse = input == null || !shared.seesHttp() ? BodyUse.NONE
                : parameters.readsRequest() ? BodyUse.STREAM : BodyUse.ARGUMENTS;

        List<String> pointers = operation.argumentNoise();
        noiseNames = new NoiseNames(operation.list("noise"));
        noise = new KeyNoise(pointers.stream().filter(pointer -> !noiseNames.cover(pointer)).toList(), input != null,
                parameters, shared.argumentJson());
        argumentNoise = Noise.of(pointers);
        keyParts = new KeyParts(shared.argumentJson(), noiseNames::removeFrom);

        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        names.addAll(operation.list("key-from-header"));
        operation.list("key-from-token").stream().limit(1).forEach(names::add);
        keyHeaders = List.copyOf(names);
        keyInHeader = !names.isEmpty();
        keyIsToken = !operation.setting("key-from-token").isEmpty();
        keyIsAllParameters = "all-parameters".equals(operation.setting("key-rule"));
        boolean engineComputes = ownKey == null
                && !(operation.setting("key-expression") + operation.setting("key-generator")).isEmpty();
        bare = ownKey == null && !keyInHeader && !engineComputes && operation.setting("key-fields").isEmpty();
        headersAreNew = bare && input != null && shared.hasWebFlux() && !ReturnTypes.returnsMono(method.method());
        headerNames = engineComputes ? null : withOtherHeaders(names);
        scope = method.isStep() ? null : new CallerScope(shared.callers(), operation, entry,
                !bare && !keyInHeader && returnsNothing(method) && kind != MethodKind.CONTROLLER);
        if (!method.isStep()) {
            checkKey();
            if (entry == CallerScope.Entry.SERVICE) {
                shared.beans().getBeanProvider(TaskHeaders.class).ifAvailable(tasks -> tasks.carry(keyHeaders));
            }
        }
        EntryPointChecks.check(method, !usesMessageIds());
        listener = method.kind() != MethodKind.LISTENER ? null : new ListenerMethod(method.method(),
                method.targetClass(), operation, usesMessageIds(), ownKey != null, method.annotation().shared(),
                method.hasWindow());
        boolean redacts = Stream.of("redact", "redactor").map(method::requestedSetting).anyMatch(StringUtils::hasText);
        saved = method.annotation().onAbandoned().isEmpty() ? null : new SavedArguments(method.name(), method.method(),
                method.targetClass(), shared.valueJson().fields(), redacts);
    }

    private static boolean returnsNothing(DeclaredMethod method) {
        return ValueCodec.valueType(method.method(), method.targetClass()) == void.class
                || ReturnTypes.returnsMono(method.method())
                        && ValueCodec.storedClass(method.method(), method.targetClass()) == Void.class;
    }

    private List<String> withOtherHeaders(Set<String> names) {
        if (bare && ownsKeyHeader) {
            names.addAll(List.of("Idempotency-Key", "X-Idempotent-Token"));
        }
        names.addAll(operation.list("scope-header"));
        names.addAll(operation.list("hash-headers"));
        if (kind != MethodKind.LISTENER) {
            names.add("X-Request-Id"); // for problem documents and IdempotentContext
        }
        return List.copyOf(names);
    }

    private void checkKey() {
        if (keyInHeader && kind == MethodKind.LISTENER && !headers.readsMessages()) {
            throw new IllegalArgumentException("the key is in the header " + keyHeaders + ", but no parameter has the "
                    + "message's headers; add a parameter with @Header or @Headers, or take the whole message");
        }
        if (bare && parameters.hideInput() && bodyUse == BodyUse.NONE) {
            throw new IllegalArgumentException("it reads its input from a stream or the raw request, so its "
                    + "arguments do not identify a request; set keyFromHeader or keyExpression");
        }
        if (bare && !ownsKeyHeader && !parameters.anyHashed()) {
            throw new IllegalArgumentException("it has no argument that identifies a request; add one, or set "
                    + "keyGenerator or keyFromHeader");
        }
        if ((bare || keyIsAllParameters) && input != null && input.readsSession()) {
            throw new IllegalArgumentException("its key is its content, but it also reads the session, so the same "
                    + "form with another cart in the session would not run. Name the key, as with keyExpression = "
                    + "\"#cartId\" or keyFromHeader = \"Idempotency-Key\". To keep the keys, send all that tells "
                    + "two requests apart in the form, and replace an HttpSession parameter by the field "
                    + "`@Autowired HttpSession session`");
        }
    }

    public IdempotentMethod method() {
        return method;
    }

    /** Returns the headers that the settings name for the key. */
    public List<String> keyHeaders() {
        return keyHeaders;
    }

    public BodyUse bodyUse() {
        return bodyUse;
    }

    public ListenerMethod listener() {
        return listener;
    }

    public SavedArguments saved() {
        return saved;
    }

    /** Returns the delivery for which a container calls the method on this thread, or null. */
    public Delivery delivery() {
        return listener == null || CurrentAttempt.get() != null ? null : Delivery.to(listener);
    }

    /** Returns whether Nebis chooses the key, which for a listener is the message's id. A window is for content. */
    private boolean usesMessageIds() {
        return bare && !method.hasWindow();
    }

    /** Call it on the caller's thread. */
    Built build(Invocation invocation) {
        Built built = method.isStep() ? buildStep(invocation) : buildRequest(invocation);
        Delivery delivery = delivery();
        Request request = built.request().message(delivery == null ? null : delivery.message(listener));
        if (saved != null) {
            SavedLogin login = SavedLogin.current(shared.callers());
            boolean needsLogin = login.caller().tenant() != null && !request.hasTenant() || !login.isPlain();
            request.savedArguments(saved.write(invocation.arguments(), needsLogin ? login.write() : ""));
        }
        return built;
    }

    private Built buildRequest(Invocation invocation) {
        Request request = new Request();
        Object[] arguments = invocation.arguments();
        boolean takesHeaderKey = bare && ownsKeyHeader;
        boolean token = keyIsToken || takesHeaderKey && shared.settings().signsTokens()
                && header(arguments, "X-Idempotent-Token") != null;
        boolean keyIsContent = bare && !token && !(takesHeaderKey && header(arguments, "Idempotency-Key") != null);
        boolean anonymous = scope.apply(request, token);
        Visitor visitor = null;
        if (keyIsContent || method.hasWindow()) {
            addSeries(request);
        }
        if (keyIsContent) {
            visitor = anonymous ? visitors.identify(request, invocation) : null;
        }
        if (headersAreNew) {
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
        method.key().fields().addTo(request, invocation, keyParts);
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
        return invocation.exchange() != null || method.kind() == MethodKind.LISTENER ? null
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
        boolean isListener = method.kind() == MethodKind.LISTENER;
        if (shared.argumentJson().byMessageDigests() == null || request.hasReceivedForm()
                || isListener && usesMessageIds() && !keyIsAllParameters) {
            return;
        }
        if (messageForm == null) {
            messageForm = new ArgumentForm(shared.argumentJson(), parameters, operation.argumentNoise(), noiseNames,
                    method.entryPoint().ownsKeyHeader(), isListener);
        }
        messageForm.apply(request, invocation, method.key().hasBusinessKey() ? ownKey : null, keyIsContent);
    }

    /** Says which other requests may undo this one; see {@link ReplayRules}. */
    private void addSeries(Request request) {
        Optional.ofNullable(request.sender()).map(Visitor::addressOf).ifPresent(request::clientAddress);
        if (method.annotation().independent()) {
            request.series(operation.name());
        }
    }

    private Built buildStep(Invocation invocation) {
        StepArguments arguments = invocation.stepCall().arguments();
        KeySource item = arguments.item();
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
            request.stepArguments(arguments.digest(invocation, invocation.stepCall()));
        } catch (EvaluationException e) {
            throw misconfigured(invocation, "an expression in `arguments` failed: " + e.getMessage(), e);
        }
        method.key().fields().addTo(request, invocation, keyParts);
        return new Built(request, false, false, null, null);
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

    private static IdempotentException misconfigured(IdempotentInvocation invocation, String what, Exception cause) {
        return new IdempotentException("misconfigured", "operation '" + invocation.bizType() + "': " + what, 0, null,
                cause);
    }
}
