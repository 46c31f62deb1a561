// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeEngine;
import io.nebis.engine.NativeOperation;
import io.nebis.engine.Outcome;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.attempt.AttemptParts;
import io.nebis.spring.attempt.Claims;
import io.nebis.spring.attempt.CrashHooks;
import io.nebis.spring.attempt.RunningAttempt;
import io.nebis.spring.attempt.TransactionPlan;
import io.nebis.spring.attempt.TransactionStrategy;
import io.nebis.spring.attempt.WriteWarnings;
import io.nebis.spring.declare.CallsOnThis;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.declare.OperationPolicy;
import io.nebis.spring.listener.delivery.Delivery;
import io.nebis.spring.recovery.AbandonedRequests;
import io.nebis.spring.recovery.BeanResolver;
import io.nebis.spring.replay.Answers;
import io.nebis.spring.replay.ReplayRules;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.request.RequestBuilder;
import io.nebis.spring.request.SecondCalls;
import io.nebis.spring.request.VisitorWindows;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.steps.Step;
import io.nebis.spring.steps.StepReplay;
import io.nebis.spring.steps.StepRequest;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.web.BodyUse;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import io.nebis.spring.web.ProtectedHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInvocation;

/** Connects the parts that serve one {@code @Idempotent} method, and leads each call through them. */
final class ProtectedMethod implements AdvisedMethod, ProtectedHandler {
    private static final TransactionPlan NO_TRANSACTION = new TransactionPlan() { };

    private final IdempotentMethod method;
    /** Null unless the method is a step. */
    private final Step step;
    private final RequestBuilder requests;
    private final AttemptParts parts;
    private final Claims claims;
    private final ListenerLink listeners;

    /** Registers the method's operation. {@code crashHooks} is null outside a crash test. */
    ProtectedMethod(DeclaredMethod declared, Collaborators shared, CrashHooks crashHooks) {
        step = declared.isStep() ? new Step(declared, shared.valueJson().fields()) : null;
        List<TransactionStrategy> strategies =
                shared.beans().getBeanProvider(TransactionStrategy.class).orderedStream().toList();
        String resolverName = declared.policy().resolver();
        BeanResolver resolver = BeanResolver.isBean(shared.beans(), resolverName)
                ? new BeanResolver(declared.name(), resolverName, shared) : null;
        TransactionPlan plan = choosePlan(declared, strategies);
        method = new IdempotentMethod(declared, register(declared, plan, resolver, shared.engine()), shared);
        NativeOperation operation = method.operation();
        operation.declareTraits(strategies.stream().anyMatch(one -> one.hasOwnRows(method)), method.hasWindow());
        if (plan == NO_TRANSACTION && "atomic".equals(method.mode())) {
            throw new IllegalArgumentException("the mode is atomic, but the method has no transaction on the database "
                    + "of the records; add @Transactional, or use the mode execute");
        }
        VisitorWindows visitors = new VisitorWindows(method, shared.engine(),
                crashHooks == null ? (call, session) -> { } : crashHooks::claimedAlso);
        requests = new RequestBuilder(method, visitors, shared);
        if (step == null) {
            CallsOnThis.check(method);
        } else {
            operation.declareRefusalTypes(StepReplay.refusalTypes(method).stream().map(Class::getName).toList());
        }
        plan.registered(operation);

        ReplayRules replayRules = new ReplayRules(method);
        SecondCalls secondCalls = new SecondCalls(method);
        parts = new AttemptParts(plan, new Answers(method, replayRules, secondCalls, shared), replayRules, secondCalls,
                new WriteWarnings(method), crashHooks, this::run);
        claims = new Claims(method, parts, visitors, strategies, resolver != null);
        listeners = new ListenerLink(method, requests.listener(), shared.beans());
        if (resolver != null) {
            resolver.serve(method, replayRules);
        }
        if (!method.annotation().onAbandoned().isEmpty()) {
            operation.onAbandoned(new AbandonedRequests(requests, parts, shared.beans(), shared.callers()));
        }
    }

    private static TransactionPlan choosePlan(DeclaredMethod method, List<TransactionStrategy> strategies) {
        TransactionPlan plan = strategies.stream().map(strategy -> strategy.plan(method)).filter(Objects::nonNull)
                .findFirst().orElse(NO_TRANSACTION);
        if (!method.annotation().commitsIn().isEmpty() && (method.isStep() || !plan.followsCompletion())) {
            throw new IllegalArgumentException("commitsIn is only for a blocking method which is no step and has none. "
                    + "With effects = \"database\", it must have no transaction of its own; remove it");
        }
        return plan;
    }

    /** {@code resolver} is null unless it is a bean. */
    private static NativeOperation register(DeclaredMethod method, TransactionPlan plan, BeanResolver resolver,
                                            NativeEngine engine) {
        OperationPolicy policy = method.policy();
        // A repeat in the first attempt's global transaction cannot wait for the decision, which waits for it.
        boolean waitsByDefault = method.entryPoint().isRemote() && !plan.beginsGlobalTransaction()
                && policy.requested("duplicate-handler") == null && policy.requested("response-producer") == null
                && !"mark".equalsIgnoreCase(policy.requested("mode"));
        List<String> settings = new ArrayList<>(waitsByDefault ? List.of("duplicate-handler=wait") : List.of());
        settings.addAll(plan.settings());
        settings.addAll(method.key().settings());
        settings.addAll(policy.impliedSettings(resolver != null || !method.annotation().outcomeResolver().isEmpty()));
        List<String> all = policy.forEngine(settings, method.key().hasBusinessKey());
        return resolver == null ? engine.register(method.name(), all) : engine.register(method.name(),
                all.stream().filter(setting -> !setting.startsWith(OperationPolicy.RESOLVER + "=")).toList(), resolver);
    }

    @Override
    public Object invoke(MethodInvocation target) throws Throwable {
        InboundRequest request = CurrentRequest.get();
        boolean nested = CurrentAttempt.get() != null;
        if (request instanceof RpcRequest remote) {
            remote.reached(method.method(), method.targetClass(), method.entryPoint(), requests.keyHeaders());
        }
        // A protected controller that another one calls does not answer the HTTP request.
        Invocation invocation = new Invocation(requests, target, request,
                method.kind() == MethodKind.CONTROLLER && !nested ? request.controller(method.method()) : null, nested);
        if (invocation.exchange() != null) {
            invocation.exchange().called();
        }
        if (ReturnTypes.returnsMono(method.method())) {
            claims.checkCall();
            return MonoCall.of(claims, invocation);
        }
        Delivery delivery = requests.delivery();
        return delivery == null ? run(invocation, null)
                : delivery.handle(requests.listener(), new ListenerCall(claims, invocation));
    }

    /** Claims the key and runs the method, or answers. {@code inner} is set if the other advice has already run. */
    Object run(Invocation invocation, MethodInvocation inner) throws Throwable {
        try {
            return runOrAnswer(invocation, inner);
        } catch (Exception e) {
            parts.secondCalls().failed(invocation);
            parts.answers().protectStatus(e, invocation);
            if (method.returnsFuture()) {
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
                NativeCall call = claims.claim(invocation);
                parts.answers().forgetEarlierTry(invocation);
                hasResult = call.answer() == null || call.answer().outcome() == Outcome.REPLAYED;
                Object value = call.answer() == null ? new RunningAttempt(parts, call, invocation, inner).run()
                        : parts.answers().answer(call, invocation, inner == null);
                parts.secondCalls().returned(invocation, call);
                return value;
            } catch (IdempotentException refusal) {
                if (invocation.stepCall() != null && invocation.stepCall().beginSecondRun()) {
                    continue;
                }
                if (hasResult) {
                    listeners.failedInAttempt(invocation, refusal);
                }
                if (hasResult || !invocation.waitsAfter(refusal, listeners::waitFor)) {
                    throw refusal;
                }
            }
        }
    }

    @Override
    public boolean isRepeat(MethodInvocation call, ControllerExchange exchange) {
        try {
            return method.operation().isRepeat(
                    new Invocation(requests, call, CurrentRequest.get(), exchange, false).built().request());
        } catch (IdempotentException | NativeException noKeyOrNoStore) {
            return false;
        }
    }

    @Override
    public BodyUse bodyUse() {
        return requests.bodyUse();
    }

    @Override
    public EntryPoint entryPoint() {
        return method.entryPoint();
    }

    IdempotentMethod method() {
        return method;
    }

    Claims claims() {
        return claims;
    }

    Optional<Step> step() {
        return Optional.ofNullable(step);
    }

    Invocation invocationOfStep(MethodInvocation target, StepRequest caller) {
        return Invocation.ofStep(requests, step, target, caller);
    }

    /** For tests. */
    long replays() {
        return parts.answers().replays().sum();
    }

    /** For tests. */
    void clearRecords() {
        method.operation().clearRecords();
        claims.visitors().clearRecords();
        parts.answers().replays().reset();
        step().ifPresent(one -> one.failNext(null));
    }
}
