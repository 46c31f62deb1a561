// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.steps.StepRequest;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.watch.effects.Effects;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInvocation;

/** One {@code @IdempotentStep} method. It has an operation of its own for each request that lists it. */
final class StepMethod implements AdvisedMethod {
    private final Method method;
    private final String name;
    private final Function<IdempotentMethod, ProtectedMethod> register;
    private final Map<String, ProtectedMethod> byRequest = new ConcurrentHashMap<>();

    /** {@code register} takes the request's method, and returns this step of it. */
    StepMethod(Method method, String name, Function<IdempotentMethod, ProtectedMethod> register) {
        this.method = method;
        this.name = name;
        this.register = register;
    }

    Method method() {
        return method;
    }

    String name() {
        return name;
    }

    Collection<ProtectedMethod> registered() {
        return byRequest.values();
    }

    /** It holds no lock, because registering creates beans. */
    ProtectedMethod of(IdempotentMethod request) {
        if (!byRequest.containsKey(request.name())) {
            byRequest.putIfAbsent(request.name(), register.apply(request));
        }
        return byRequest.get(request.name());
    }

    @Override
    public Object invoke(MethodInvocation target) throws Throwable {
        if (ReturnTypes.returnsMono(method)) {
            return MonoStep.of(this, target, CurrentAttempt.get());
        }
        Invocation invocation = begin(target, CurrentAttempt.get());
        // The step's advice and its resolver are no code of the request.
        Runnable leaveWrites = Effects.enterStep();
        Runnable leaveCalls = EffectScope.exemptCalls();
        try {
            return run(invocation);
        } finally {
            leaveCalls.run();
            leaveWrites.run();
        }
    }

    private Object run(Invocation invocation) throws Throwable {
        StepCall call = invocation.stepCall();
        try {
            call.starting();
            Object value = of(call.caller().method()).run(invocation, null);
            call.returned();
            return value;
        } catch (Throwable failure) {
            call.threw(failure);
            throw failure;
        } finally {
            call.caller().calledSteps().transaction().afterStep();
        }
    }

    /** Checks the call against the attempt that makes it, which may be null. */
    Invocation begin(MethodInvocation target, Object attempt) {
        if (!(attempt instanceof StepRequest caller) || !caller.method().hasSteps()) {
            throw misuse("was called outside its request. Call it directly from an @Idempotent method that lists it in "
                    + "steps, on that method's thread or through IdempotentContext.stepExecutor(). The steps of a "
                    + "Mono return a Mono. For another caller, such as a job, move its body into a plain method that "
                    + "both call");
        }
        IdempotentMethod request = caller.method();
        if (!request.steps().contains(name)) {
            throw misuse("is not among the steps of '" + request.name() + "'; add it to them");
        }
        caller.calledSteps().transaction().beforeStep(name);
        return of(request).invocationOfStep(target, caller);
    }

    private IdempotentException misuse(String what) {
        return new IdempotentException("misconfigured",
                "the step '" + name + "' of " + StartupChecks.describe(method) + " " + what, 0, null, null);
    }
}
