// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.NativeCall;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.attempt.AttemptContext;
import io.nebis.spring.attempt.AttemptEnd;
import io.nebis.spring.attempt.AttemptParts;
import io.nebis.spring.attempt.AttemptResults;
import io.nebis.spring.attempt.RunningAttempt;
import io.nebis.spring.caller.RecordedCaller;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.replay.AdviceChain;
import io.nebis.spring.replay.AuthorizedMonoAdvice;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.request.RequestBuilder;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.Effects;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import reactor.util.context.Context;

/**
 * Runs the method of an abandoned request, with the advice that is inside Nebis. The outer advice, such as method
 * security, has let the first attempt pass. It also sees the value when a client's retry gets that.
 */
final class ResumedAttempt extends BackgroundAttempt implements AttemptContext {
    private final MethodInvocation target;
    private final AttemptResults results;
    private final boolean returnsMono;
    /** Null unless the method is blocking, and its writes are watched. */
    private final Effects effects;
    private volatile boolean started;

    private ResumedAttempt(RequestBuilder requests, AttemptParts parts, NativeCall call, Advised proxy,
                           Object[] arguments) {
        super(requests.method(), call);
        IdempotentMethod method = requests.method();
        returnsMono = ReturnTypes.returnsMono(method.method());
        target = invocationOf(method, proxy, arguments, this::enter);
        effects = method.contract().watchesWrites() && !returnsMono ? new Effects(method.contract().resolver()) : null;
        results = new AttemptResults(parts, call, Invocation.ofAbandoned(requests, target), effects);
    }

    /** Waits for the method's result, and ends the call. Returns the method's exception, or null. */
    static Throwable run(RequestBuilder requests, AttemptParts parts, NativeCall call, Advised proxy,
                         Object[] arguments) {
        IdempotentMethod method = requests.method();
        if (method.effects() != DeclaredEffects.DATABASE) {
            return new ResumedAttempt(requests, parts, call, proxy, arguments).run();
        }
        // Its rows commit with its record, which only its plan can do.
        MethodInvocation target = invocationOf(method, proxy, arguments, MethodInvocation::proceed);
        try {
            new RunningAttempt(parts, call, Invocation.ofAbandoned(requests, target), null).run();
            return null;
        } catch (Throwable failure) {
            return failure;
        }
    }

    private static MethodInvocation invocationOf(IdempotentMethod method, Advised proxy, Object[] arguments,
            MethodInterceptor last) {
        ProxyFactory inner = new ProxyFactory();
        inner.addAdvisor(ExposeInvocationInterceptor.ADVISOR);
        Arrays.stream(proxy.getAdvisors()).dropWhile(advisor -> !(advisor instanceof AdviceChain.Outer)).skip(1)
                .filter(advisor -> !(advisor.getAdvice() instanceof AuthorizedMonoAdvice)).forEach(inner::addAdvisor);
        inner.addAdvice(last);
        List<Object> advice = inner.getInterceptorsAndDynamicInterceptionAdvice(method.method(), method.targetClass());
        return new ReflectiveMethodInvocation(proxy, AopProxyUtils.getSingletonTarget(proxy), method.method(),
                SuspendFunctions.withContinuation(method.method(), arguments), method.targetClass(), advice) { };
    }

    private Throwable run() {
        Object value;
        try {
            value = awaitValue(target.proceed());
        } catch (Throwable failure) {
            finish(started ? results.ofFailure(failure) : results.notStarted(null, failure));
            return failure;
        }
        finish(started ? results.ofValue(value, results.success(value)) : results.notStarted(value, null));
        return null;
    }

    @Override
    public AttemptResults results() {
        return results;
    }

    @Override
    public void withoutEffect(Runnable work) {
        if (effects != null && effects.watchesThisThread()) {
            effects.withoutEffect(() -> EffectScope.withoutEffect(work));
        } else {
            EffectScope.withoutEffect(work);
        }
    }

    private Object enter(MethodInvocation method) throws Throwable {
        started = true;
        results.starting();
        if (effects != null) {
            effects.start();
        }
        try {
            Object value = onThisThread(method::proceed);
            return returnsMono ? Monos.watch(value, results) : value;
        } catch (Throwable failure) {
            throw results.threw(failure);
        } finally {
            if (effects != null) {
                effects.stop();
            }
        }
    }

    private Object awaitValue(Object returned) throws Throwable {
        Object result = returnsMono ? Monos.subscribe(returned, this) : returned;
        try {
            return result instanceof CompletionStage<?> work ? work.toCompletableFuture().get() : result;
        } catch (ExecutionException e) {
            throw e.getCause();
        }
    }

    private void finish(AttemptEnd end) {
        call().finish(results.decide(end).result());
    }

    /** Is loaded only if the application has Reactor. */
    private static final class Monos {
        static Object watch(Object mono, AttemptResults results) {
            return AuthorizedMonoAdvice.asMono(() -> mono).doFirst(results::starting).onErrorMap(results::threw);
        }

        static CompletableFuture<Object> subscribe(Object mono, IdempotentContext attempt) {
            return AuthorizedMonoAdvice.asMono(() -> mono)
                    .contextWrite(RecordedCaller.withLogin(Context.of(IdempotentContext.class, attempt))).toFuture();
        }
    }
}
