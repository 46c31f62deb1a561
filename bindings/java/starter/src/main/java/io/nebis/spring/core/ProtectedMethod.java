// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.AsyncCall;
import io.nebis.jni.NativeCall;
import io.nebis.jni.NativeEngine;
import io.nebis.jni.NativeException;
import io.nebis.jni.NativeOperation;
import io.nebis.jni.Outcome;
import io.nebis.jni.Status;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.IdempotentResponseProducer;
import io.nebis.spring.StepFault;
import io.nebis.spring.checks.CallsOnThis;
import io.nebis.spring.checks.EntryPointChecks;
import io.nebis.spring.checks.StartupChecks;
import io.nebis.spring.checks.StepChecks;
import io.nebis.spring.checks.SuspendChecks;
import io.nebis.spring.core.MissingDeclarations.Missing;
import io.nebis.spring.effects.ConnectionProbe;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.method.ExceptionCodec;
import io.nebis.spring.method.IdempotentMethod;
import io.nebis.spring.method.MethodKind;
import io.nebis.spring.method.ReturnTypes;
import io.nebis.spring.method.ValueCodec;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.steps.Step;
import io.nebis.spring.web.BodyUse;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import io.nebis.spring.web.ProtectedHandler;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** One {@code @Idempotent} method with its registered operation. All that does not depend on a call is decided here. */
final class ProtectedMethod implements AdvisedMethod, IdempotentMethod, ProtectedHandler {
    private static final TransactionPlan NO_TRANSACTION = new TransactionPlan() { };

    private final Method method;
    private final Class<?> targetClass;
    private final Idempotent annotation;
    private final MethodKind kind;
    private final OperationPolicy policy;
    private final EntryPoint entryPoint;
    private final TransactionStrategy[] strategies;
    private final RequestBuilder requests;
    private final String resolverName;
    /** Null unless the resolver is a bean. */
    private final BeanResolver resolver;
    private final TransactionPlan plan;
    private final NativeOperation operation;
    private final String mode;
    private final boolean mayHold;
    private final StoredValues stored;
    private final EffectsContract contract;
    private final SuccessRule successRule;
    private final ReplayRules replayRules;
    private final VisitorWindows visitors;
    private final ExceptionCodec exceptions;
    private final FailureClassifier classifier;
    private final Bugs bugs;
    private final Answers answers;
    private final SecondCalls secondCalls;
    private final WriteWarnings warnings = new WriteWarnings(this);
    private final ListenerLink listeners;
    /** Null unless the method is a step. */
    private final Step step;
    /** Null without {@code onAbandoned}. */
    private final AbandonedRequests abandoned;
    private final CrashHooks crashHooks;
    private volatile AdviceChain advice;

    /** {@code request} is null unless the method is one of its steps. */
    ProtectedMethod(Method method, Class<?> targetClass, Collaborators shared, ProtectedMethod request) {
        step = request == null ? null : new Step(method);
        this.method = method;
        this.targetClass = targetClass;
        crashHooks = ConnectionProbe.find(shared.beans(), CrashHooks.class);
        annotation = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
        StartupChecks.checkInterceptable(method, targetClass);
        kind = MethodKind.of(method, targetClass);
        policy = new OperationPolicy(annotation, method, targetClass, shared.settings(),
                shared.beans()::resolveEmbeddedValue, request == null ? null : request.policy);
        entryPoint = EntryPoints.of(this);
        requests = new RequestBuilder(this, MethodKind.forKeys(method), policy, shared);
        // The store keeps the key rule of a registered operation, so a later declaration would count as a change.
        List<Missing> missing = new ArrayList<>(requests.declarations().missing());
        if (policy.effects() == null) {
            missing.add(0, Missing.EFFECTS);
            throw new MissingDeclarations(method, annotation, missing);
        }
        StepChecks.check(this, shared.beans());
        EffectsContract.check(this, shared);
        successRule = new SuccessRule(this, policy, shared.beans());
        successRule.missing().ifPresent(missing::add);
        if (!missing.isEmpty()) {
            throw new MissingDeclarations(method, annotation, missing);
        }
        strategies = shared.strategies().toArray(TransactionStrategy[]::new);
        resolverName = BeanResolver.nameOf(annotation, policy, shared);
        resolver = BeanResolver.isBean(shared.beans(), resolverName)
                ? new BeanResolver(policy.name(), resolverName, shared) : null;
        plan = Arrays.stream(strategies).map(strategy -> strategy.plan(this)).filter(Objects::nonNull).findFirst()
                .orElse(NO_TRANSACTION);
        if (!annotation.commitsIn().isEmpty() && (step != null || !plan.followsCompletion())) {
            throw new IllegalArgumentException("commitsIn is only for a blocking method which is no step and has none. "
                    + "With effects = \"database\", it must have no transaction of its own; remove it");
        }

        List<String> settings = new ArrayList<>(waitsByDefault() ? List.of("duplicate-handler=wait") : List.of());
        settings.addAll(plan.settings());
        settings.addAll(requests.settings());
        operation = register(shared.engine(), settings);
        mode = operation.setting("mode");
        operation.declareTraits(Arrays.stream(strategies).anyMatch(one -> one.hasOwnRows(this)), policy.hasWindow());
        mayHold = !"retry".equals(requestedSetting("on-unknown"));
        stored = new StoredValues(this, shared.valueJson());
        contract = EffectsContract.of(this, shared);
        replayRules = new ReplayRules(operation, policy, kind,
                kind != MethodKind.LISTENER && !hasAnnotation("org.springframework.context.event.EventListener"));
        visitors = new VisitorWindows(operation, policy, shared.engine());
        if (plan == NO_TRANSACTION && "atomic".equals(mode)) {
            throw new IllegalArgumentException("the mode is atomic, but the method has no transaction on the database "
                    + "of the records; add @Transactional, or use the mode execute");
        }
        SuspendChecks.checkResultType(this);
        SuspendChecks.checkCallerIsVisible(this, shared.beans());
        requests.registered(operation);
        EntryPointChecks.check(this, requests.hasNamedKey());
        if (step == null) {
            CallsOnThis.check(this);
        }
        plan.registered(operation);

        exceptions = new ExceptionCodec(shared.valueJson(), targetClass.getClassLoader(), step != null);
        classifier = new FailureClassifier(operation, policy,
                shared.extension(policy, "exception-classifier", IdempotentExceptionClassifier.class));
        bugs = new Bugs(this, shared.beans());
        secondCalls = new SecondCalls(this);
        answers = new Answers(this, policy, !"return".equals(operation.setting("duplicate-handler")) ? null
                : new DuplicateValues(values().valueClass(), kind,
                        shared.extension(policy, "response-producer", IdempotentResponseProducer.class)));
        if (resolver != null) {
            resolver.serve(this);
        }
        listeners = new ListenerLink(this, shared);
        abandoned = annotation.onAbandoned().isEmpty() ? null : new AbandonedRequests(this, shared);
        abandoned().ifPresent(operation::onAbandoned);
    }

    @Override
    public Object invoke(MethodInvocation target) throws Throwable {
        InboundRequest request = CurrentRequest.get();
        boolean nested = RunningAttempt.isActive();
        if (request instanceof RpcRequest remote) {
            remote.reached(method, targetClass, entryPoint, requests.keyHeaders());
        }
        // A protected controller that another one calls does not answer the HTTP request.
        Invocation invocation = new Invocation(this, target, request,
                kind == MethodKind.CONTROLLER && !nested ? request.controller(method) : null, nested);
        if (invocation.exchange() != null) {
            invocation.exchange().called();
        }
        if (!ReturnTypes.returnsMono(method)) {
            return listeners.run(invocation);
        }
        Arrays.stream(strategies).forEach(strategy -> strategy.beforeCall(this));
        return MonoCall.of(this, invocation);
    }

    ListenerLink listeners() {
        return listeners;
    }

    /** Starts to claim the key. */
    AsyncCall beginAsync(Invocation invocation) {
        replayRules.noteArrival(invocation);
        // The subscriptions to one Mono may share their request, to which tracking adds a header.
        synchronized (invocation.built().request()) {
            Runnable untrack = trackForResolver(invocation);
            try {
                visitors.prepare(invocation);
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
            return runOrAnswer(invocation, inner);
        } catch (Exception e) {
            secondCalls.failed(invocation);
            answers.protectStatus(e, invocation);
            if (returnsFuture()) {
                return CompletableFuture.failedFuture(e);
            }
            throw e;
        }
    }

    /** A duplicate waits here, so that no code of the application runs again for it. */
    private Object runOrAnswer(Invocation invocation, MethodInvocation inner) throws Throwable {
        while (true) {
            boolean hasResult = false;
            try {
                NativeCall call = begin(invocation);
                hasResult = call.answer() == null || call.answer().outcome() == Outcome.REPLAYED;
                Object value = call.answer() == null ? new RunningAttempt(this, call, invocation, inner).run()
                        : answer(call, invocation, inner == null);
                secondCalls.returned(invocation, call);
                return value;
            } catch (IdempotentException refusal) {
                if (hasResult) {
                    listeners.failedInAttempt(invocation, refusal);
                }
                if (hasResult || !invocation.waitsAfter(refusal)) {
                    throw refusal;
                }
            }
        }
    }

    Object asReturned(Object value) {
        return returnsFuture() ? CompletableFuture.completedFuture(value) : value;
    }

    @Override
    public MethodKind kind() {
        return kind;
    }

    @Override
    public EntryPoint entryPoint() {
        return entryPoint;
    }

    /** A repeat in the first attempt's global transaction cannot wait for the decision, which waits for it. */
    private boolean waitsByDefault() {
        return entryPoint.isRemote() && !beginsGlobalTransaction()
                && policy.requested("duplicate-handler") == null
                && policy.requested("response-producer") == null && !"mark".equalsIgnoreCase(policy.requested("mode"));
    }

    boolean beginsGlobalTransaction() {
        return plan.settings().contains("own-transaction=true");
    }

    /** Returns the names of the steps that the method lists. */
    List<String> steps() {
        return policy.steps();
    }

    Optional<AbandonedRequests> abandoned() {
        return Optional.ofNullable(abandoned);
    }

    @Override
    public boolean isStep() {
        return step != null;
    }

    @Override
    public boolean isStepInTransaction() {
        return policy.isStepInTransaction();
    }

    @Override
    public boolean needsAcceptance() {
        return !steps().isEmpty();
    }

    Optional<Step> step() {
        return Optional.ofNullable(step);
    }

    /** Throws if the method is a step, and a test has asked for this fault. */
    void reach(StepFault point) {
        if (step != null) {
            step.reach(point, this);
        }
    }

    /** Returns null outside a crash test. */
    CrashHooks crashHooks() {
        return crashHooks;
    }

    RequestBuilder requests() {
        return requests;
    }

    ReplayRules replayRules() {
        return replayRules;
    }

    SecondCalls secondCalls() {
        return secondCalls;
    }

    WriteWarnings warnings() {
        return warnings;
    }

    VisitorWindows visitors() {
        return visitors;
    }

    /** The proxy is complete only after start-up. */
    AdviceChain advice(Invocation invocation) {
        if (advice == null) {
            advice = new AdviceChain(invocation.target(), targetClass);
        }
        return advice;
    }

    boolean hasWindow() {
        return policy.hasWindow();
    }

    StoredValues stored() {
        return stored;
    }

    EffectsContract contract() {
        return contract;
    }

    SuccessRule successRule() {
        return successRule;
    }

    TransactionPlan plan() {
        return plan;
    }

    ValueCodec values() {
        return stored.codec();
    }

    ExceptionCodec exceptions() {
        return exceptions;
    }

    FailureClassifier classifier() {
        return classifier;
    }

    Bugs bugs() {
        return bugs;
    }

    Answers answers() {
        return answers;
    }

    @Override
    public BodyUse bodyUse() {
        return requests.bodyUse();
    }

    @Override
    public boolean isRepeat(MethodInvocation call, ControllerExchange exchange) {
        try {
            return operation.isRepeat(
                    new Invocation(this, call, CurrentRequest.get(), exchange, false).built().request());
        } catch (IdempotentException | NativeException noKeyOrNoStore) {
            return false;
        }
    }

    @Override
    public DeclaredEffects effects() {
        return policy.effects();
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
        return ValueCodec.returnsFuture(method) || ReturnTypes.returnsMono(method);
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

    @Override
    public boolean mayHold() {
        return mayHold;
    }

    private NativeOperation register(NativeEngine engine, List<String> settings) {
        settings.addAll(policy.impliedSettings(
                resolver != null || !annotation.outcomeResolver().isEmpty() ? resolverName : null));
        List<String> all = policy.forEngine(settings);
        return resolver == null ? engine.register(name(), all) : engine.register(name(),
                all.stream().filter(setting -> !setting.startsWith(BeanResolver.SETTING + "=")).toList(), resolver);
    }

    private Runnable trackForResolver(Invocation invocation) {
        return resolver == null ? () -> { } : BeanResolver.track(invocation);
    }

    NativeCall begin(Invocation invocation) {
        for (TransactionStrategy strategy : strategies) {
            strategy.beforeCall(this);
        }
        secondCalls.beforeClaim(invocation);
        replayRules.noteArrival(invocation);
        Runnable untrack = trackForResolver(invocation);
        try {
            visitors.prepare(invocation);
            NativeCall call = plan.begin(operation, invocation.built().request().marksWrites(plan.marksWrites()));
            if (crashHooks != null) {
                crashHooks.began(this, call);
            }
            visitors.claimSessions(call, invocation).join();
            return call;
        } catch (NativeException e) {
            throw e.status() == Status.UNAVAILABLE ? Problems.unavailable(e) : e;
        } finally {
            untrack.run();
        }
    }

    Object answer(NativeCall call, Invocation invocation, boolean needsChecks) throws Throwable {
        try (call) {
            if (needsChecks && answers.lacksAdvice(call.answer(), invocation)) {
                return answers.deliverThroughAdvice(call, invocation);
            }
            Object checked = needsChecks && kind != MethodKind.LISTENER && call.answer().outcome() == Outcome.REPLAYED
                    ? advice(invocation).check(invocation.target(),
                            () -> asReturned(answers.preview(call, invocation))) : AdviceChain.PASSED;
            return checked == AdviceChain.PASSED ? asReturned(answers.deliver(call, invocation, null)) : checked;
        }
    }
}
