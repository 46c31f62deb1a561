// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.AsyncCall;
import io.nebis.jni.BrokerMessage;
import io.nebis.jni.Defaults;
import io.nebis.jni.NativeCall;
import io.nebis.jni.NativeEngine;
import io.nebis.jni.NativeException;
import io.nebis.jni.NativeOperation;
import io.nebis.jni.Outcome;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.jni.Status;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.IdempotentResponseProducer;
import io.nebis.spring.caller.ReactiveCaller;
import io.nebis.spring.effects.R2dbcWatcher;
import io.nebis.spring.listener.Delivery;
import io.nebis.spring.listener.ListenerMethod;
import io.nebis.spring.listener.Subscriptions;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.unit.DataSize;

/** One {@code @Idempotent} method with its registered operation. All that does not depend on a call is decided here. */
final class ProtectedMethod implements IdempotentMethod {
    private static final Log LOG = LogFactory.getLog(ProtectedMethod.class);
    private static final TransactionPlan NO_TRANSACTION = new TransactionPlan() { };
    /** Method security that needs the value, also in a replay. */
    private static final List<String> CHECKS_OF_VALUES = List.of(
            "org.springframework.security.access.prepost.PostAuthorize",
            "org.springframework.security.access.prepost.PostFilter");

    private final Method method;
    private final Class<?> targetClass;
    private final Idempotent annotation;
    private final MethodKind kind;
    private final OperationPolicy policy;
    private final TransactionStrategy[] strategies;
    private final RequestBuilder requests;
    private final String resolverName;
    /** Null unless the resolver is a bean. */
    private final BeanResolver resolver;
    private final TransactionPlan plan;
    private final NativeOperation operation;
    private final String mode;
    private final boolean storesValues;
    private final boolean storesResponses;
    private final int maxResponseBytes;
    private final boolean watchesEffects;
    private final boolean releasesFailures;
    private final ReplayRules replayRules;
    private final ValueCodec values;
    private final ExceptionCodec exceptions;
    private final FailureClassifier classifier;
    private final Answers answers;
    /** Null unless the method is a listener. */
    private final ListenerMethod listener;
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile boolean readBack;
    private volatile AdviceChain advice;

    ProtectedMethod(Method method, Class<?> targetClass, Collaborators shared) {
        this.method = method;
        this.targetClass = targetClass;
        annotation = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
        StartupChecks.checkInterceptable(method, targetClass);
        kind = MethodKind.of(method, targetClass);
        policy = new OperationPolicy(annotation, method, targetClass, shared.settings(),
                shared.beans()::resolveEmbeddedValue);
        strategies = shared.strategies().toArray(TransactionStrategy[]::new);
        requests = new RequestBuilder(this, MethodKind.forKeys(method), policy, shared);
        resolverName = BeanResolver.nameOf(annotation, policy, shared);
        resolver = BeanResolver.isBean(shared.beans(), resolverName)
                ? new BeanResolver(policy.name(), resolverName, shared) : null;
        plan = choosePlan();

        List<String> settings = new ArrayList<>(plan.settings());
        settings.addAll(requests.settings());
        operation = register(shared.engine(), settings);
        mode = operation.setting("mode");
        storesValues = !"mark".equals(mode) && !"0".equals(operation.setting("max-response-bytes"));
        storesResponses = storesValues && kind == MethodKind.CONTROLLER && requests.seesHttp()
                && !policy.writesOldFormats() && CHECKS_OF_VALUES.stream().noneMatch(this::hasAnnotation);
        maxResponseBytes = Math.max(bytes("max-response-bytes"), bytes("max-spilled-bytes"));
        if (storesValues && !(storesResponses && "execute".equals(mode))) {
            StartupChecks.checkStorable(method, targetClass, kind == MethodKind.CONTROLLER && !storesResponses);
        }
        // These settings say that the method has effects which Nebis cannot see.
        watchesEffects = defaults().includes(Defaults.V0_3) && !"execute".equalsIgnoreCase(policy.requested("mode"))
                && policy.requested("unlisted") == null && !"ask".equals(operation.setting("on-unknown"));
        releasesFailures = watchesEffects && List.of("execute", "atomic").contains(mode) && seesAllWrites(shared);
        replayRules = new ReplayRules(policy,
                kind != MethodKind.LISTENER && !hasAnnotation("org.springframework.context.event.EventListener"));
        if (plan == NO_TRANSACTION && "atomic".equals(mode)) {
            throw new IllegalArgumentException("the mode is atomic, but the method has no transaction on the database "
                    + "of the records; add @Transactional, or use the mode execute");
        }
        requests.registered(operation);
        plan.registered(operation);

        values = new ValueCodec(method, targetClass, shared.valueJson(), policy.writesOldFormats(), maxResponseBytes);
        exceptions = new ExceptionCodec(shared.valueJson(), targetClass.getClassLoader(), policy.writesOldFormats());
        classifier = new FailureClassifier(operation,
                shared.extension(policy, "exception-classifier", IdempotentExceptionClassifier.class));
        answers = new Answers(this, values, !"return".equals(operation.setting("duplicate-handler")) ? null
                : new DuplicateValues(values.valueClass(), kind,
                        shared.extension(policy, "response-producer", IdempotentResponseProducer.class)));
        if (resolver != null) {
            resolver.serve(this);
        }
        listener = kind != MethodKind.LISTENER ? null : new ListenerMethod(method, targetClass, operation, defaults(),
                requests.usesMessageIds(), requests.hasOwnKey(), annotation.shared(), policy.hasWindow());
        if (listener != null) {
            shared.beans().getBeanProvider(Subscriptions.class).ifAvailable(all -> all.add(listener));
        }
    }

    /** Returns the items of a setting. */
    static List<String> list(NativeOperation operation, String key) {
        return Arrays.stream(operation.setting(key).split(",")).map(String::strip).filter(item -> !item.isEmpty())
                .toList();
    }

    /** The outer advice. */
    Object invoke(MethodInvocation target) throws Throwable {
        // A protected controller that another one calls does not answer the HTTP request.
        boolean answersRequest = kind == MethodKind.CONTROLLER && !RunningAttempt.isActive();
        Invocation invocation = new Invocation(this, target, !answersRequest ? null : ReactiveCaller.currentRequest()
                .map(request -> request.controller(method)).orElseGet(() -> CurrentRequest.exchange(method)));
        if (!returnsMono(method)) {
            Delivery delivery = delivery();
            return delivery == null ? run(invocation, null)
                    : delivery.handle(listener, new ListenerCall(this, invocation));
        }
        Arrays.stream(strategies).forEach(strategy -> strategy.beforeCall(this));
        return MonoCall.of(this, invocation);
    }

    /** Returns the message for which a container calls the method on this thread, or null. */
    BrokerMessage currentMessage() {
        Delivery delivery = delivery();
        return delivery == null ? null : delivery.message(listener);
    }

    private Delivery delivery() {
        return listener == null || RunningAttempt.isActive() ? null : Delivery.to(listener);
    }

    static boolean returnsMono(Method method) {
        return "reactor.core.publisher.Mono".equals(method.getReturnType().getName());
    }

    /** Starts to claim the key. */
    AsyncCall beginAsync(Invocation invocation) {
        // The subscriptions to one Mono may share their request, to which tracking adds a header.
        synchronized (invocation.built().request()) {
            Runnable untrack = trackForResolver(invocation);
            try {
                AsyncCall call = operation.beginAsync(invocation.built().request());
                call.claimed().thenRun(untrack);
                return call;
            } catch (NativeException e) {
                untrack.run();
                throw e.status() == Status.UNAVAILABLE ? Problems.unavailable(e) : e;
            }
        }
    }

    /** Claims the key and runs the method, or answers. {@code inner} is set if the other advice has already run. */
    Object run(Invocation invocation, MethodInvocation inner) throws Throwable {
        try {
            NativeCall call = begin(invocation);
            return call.answer() == null ? new RunningAttempt(this, call, invocation, inner).run()
                    : answer(call, invocation, inner == null);
        } catch (Exception e) {
            if (returnsFuture()) {
                return CompletableFuture.failedFuture(e);
            }
            throw e;
        }
    }

    Object asReturned(Object value) {
        return returnsFuture() ? CompletableFuture.completedFuture(value) : value;
    }

    Result success(Object value) {
        if (!storesValues && !values.isVoid()) {
            return Result.doneNotStored();
        }
        Object body = storesResponses ? HttpValues.bodyOf(value) : null;
        if (body != null && !StartupChecks.isStorable(body.getClass())) {
            return Result.doneNotStored();
        }
        try {
            Response response = values.encode(value);
            if (!readBack && value != null) {
                readBack = true;
                checkReplay(value, response);
            }
            return Result.done(response);
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be written as JSON, so duplicates learn only that the request is done", e);
            return Result.doneNotStored();
        }
    }

    MethodKind kind() {
        return kind;
    }

    RequestBuilder requests() {
        return requests;
    }

    ReplayRules replayRules() {
        return replayRules;
    }

    /** The proxy is complete only after start-up. */
    AdviceChain advice(Invocation invocation) {
        if (advice == null) {
            advice = new AdviceChain(invocation.target(), targetClass, defaults().includes(Defaults.V0_3));
        }
        return advice;
    }

    Defaults defaults() {
        return policy.defaults();
    }

    boolean hasWindow() {
        return policy.hasWindow();
    }

    /** Returns whether an HTTP request's response is stored in place of the method's value. */
    boolean storesResponses() {
        return storesResponses;
    }

    int maxResponseBytes() {
        return maxResponseBytes;
    }

    /** Returns whether a lost reply among a failure's causes makes the outcome unknown. */
    boolean watchesEffects() {
        return watchesEffects;
    }

    /** Returns whether a failure that has committed nothing releases the key. */
    boolean releasesFailures() {
        return releasesFailures;
    }

    TransactionPlan plan() {
        return plan;
    }

    ValueCodec values() {
        return values;
    }

    ExceptionCodec exceptions() {
        return exceptions;
    }

    FailureClassifier classifier() {
        return classifier;
    }

    Answers answers() {
        return answers;
    }

    @Override
    public String name() {
        return policy.name();
    }

    @Override
    public Method method() {
        return method;
    }

    @Override
    public Class<?> targetClass() {
        return targetClass;
    }

    @Override
    public Idempotent annotation() {
        return annotation;
    }

    @Override
    public boolean returnsFuture() {
        return ValueCodec.returnsFuture(method) || returnsMono(method);
    }

    @Override
    public String requestedSetting(String key) {
        return BeanResolver.SETTING.equals(key) ? resolverName : policy.requested(key);
    }

    @Override
    public boolean hasOwnSetting(String key) {
        return policy.isOwn(key);
    }

    @Override
    public NativeOperation operation() {
        return operation;
    }

    @Override
    public String mode() {
        return mode;
    }

    private boolean seesAllWrites(Collaborators shared) {
        R2dbcWatcher r2dbc = shared.beans().getBean(R2dbcWatcher.class);
        return returnsMono(method) ? r2dbc.isComplete()
                : !returnsFuture() && !r2dbc.hasFactories() && shared.dataSources().isComplete();
    }

    private NativeOperation register(NativeEngine engine, List<String> settings) {
        if (resolver != null || !annotation.outcomeResolver().isEmpty()) {
            settings.addAll(List.of("on-unknown=ask", BeanResolver.SETTING + "=" + resolverName));
        }
        List<String> all = policy.forEngine(settings);
        return resolver == null ? engine.register(name(), all) : engine.register(name(),
                all.stream().filter(setting -> !setting.startsWith(BeanResolver.SETTING + "=")).toList(), resolver);
    }

    private Runnable trackForResolver(Invocation invocation) {
        return resolver == null ? () -> { } : BeanResolver.track(invocation);
    }

    private TransactionPlan choosePlan() {
        for (TransactionStrategy strategy : strategies) {
            TransactionPlan chosen = strategy.plan(this);
            if (chosen != null) {
                return chosen;
            }
        }
        return NO_TRANSACTION;
    }

    NativeCall begin(Invocation invocation) {
        for (TransactionStrategy strategy : strategies) {
            strategy.beforeCall(this);
        }
        Runnable untrack = trackForResolver(invocation);
        try {
            return operation.begin(invocation.built().request());
        } catch (NativeException e) {
            throw e.status() == Status.UNAVAILABLE ? Problems.unavailable(e) : e;
        } finally {
            untrack.run();
        }
    }

    Object answer(NativeCall call, Invocation invocation, boolean needsChecks) throws Throwable {
        try (call) {
            Object checked = needsChecks && kind != MethodKind.LISTENER && call.answer().outcome() == Outcome.REPLAYED
                    ? advice(invocation).check(invocation.target()) : AdviceChain.PASSED;
            return checked == AdviceChain.PASSED ? asReturned(answers.deliver(call, invocation, null)) : checked;
        }
    }

    private boolean hasAnnotation(String type) {
        return Stream.of(method, targetClass).anyMatch(element ->
                MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).isPresent(type));
    }

    private int bytes(String key) {
        return (int) DataSize.parse(operation.setting(key).replace("iB", "B")).toBytes();
    }

    /** Reads the first value back, so that a type that cannot be replayed shows before the first duplicate. */
    private void checkReplay(Object value, Response response) {
        try {
            if (!values.replaysEqually(value, response)) {
                warnOnce("changes when it is read back from its JSON, so duplicates will get a different one; declare "
                        + "concrete types or add @JsonTypeInfo", null);
            }
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be read back from its JSON, so duplicates will learn only that the request is done; "
                    + "declare concrete types or add @JsonTypeInfo", e);
        }
    }

    private void warnOnce(String what, Exception cause) {
        if (!warned.getAndSet(true)) {
            LOG.warn("The value of " + StartupChecks.describe(method) + " " + what, cause);
        }
    }
}
