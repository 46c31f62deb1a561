// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.replay;

import io.nebis.spring.declare.StartupChecks;
import java.lang.ScopedValue.CallableOp;
import java.lang.reflect.Method;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * The point at which all other advice has let a call of a Mono method pass. {@link AdviceChain} also makes it the last
 * of a replay's checks. There it returns a Mono, because a reactive check decides only on subscription.
 */
public final class AuthorizedMonoAdvice implements MethodInterceptor {
    /** What to do in place of the method. It is on the thread, and in the context for advice that proceeds later. */
    private record Target(Method method, Function<ProxyMethodInvocation, Mono<Object>> body) { }

    private static final ScopedValue<Target> CURRENT = ScopedValue.newInstance();

    /** Runs a method's inner advice, which ends in {@code body}. */
    public static Mono<Object> through(Method method, CallableOp<Object, Throwable> advice,
                                       Function<ProxyMethodInvocation, Mono<Object>> body) {
        Target target = new Target(method, body);
        return ScopedValue.where(CURRENT, target)
                .call(() -> asMono(advice).contextWrite(Context.of(Target.class, target)));
    }

    /** Calls code that returns a Mono, a value or null, or throws. */
    public static Mono<Object> asMono(CallableOp<Object, Throwable> code) {
        try {
            Object result = code.call();
            return result instanceof Mono<?> mono ? mono.cast(Object.class) : Mono.justOrEmpty(result);
        } catch (Throwable failure) {
            return Mono.error(failure);
        }
    }

    @Override
    public Object invoke(MethodInvocation invocation) {
        ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
        if (CURRENT.isBound() && CURRENT.get().method().equals(call.getMethod())) {
            return CURRENT.get().body().apply(call);
        }
        return Mono.deferContextual(context -> context.<Target>getOrEmpty(Target.class)
                .filter(target -> target.method().equals(call.getMethod()))
                .orElseThrow(() -> StartupChecks.refusal(call.getMethod(), "other advice subscribes to it without "
                        + "the Reactor context; give that advice an order below 1000", null))
                .body().apply(call));
    }
}
