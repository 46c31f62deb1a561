// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.Idempotent;
import io.nebis.spring.attempt.CrashHooks;
import io.nebis.spring.attempt.RunningAttempt;
import io.nebis.spring.replay.AdviceChain;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.core.Ordered;

/** Claims the key before any transaction begins, and answers duplicates. */
final class OuterAdvisor implements PointcutAdvisor, MethodInterceptor, Ordered, AdviceChain.Outer {
    static final Pointcut POINTCUT = new AnnotationMatchingPointcut(null, Idempotent.class, true);

    /** After Spring Security's interceptors (100 to 600), so that a replay is authorized like a first call. */
    private static final int ORDER = 1000;

    private final ProtectedMethods methods;

    OuterAdvisor(ProtectedMethods methods) {
        this.methods = methods;
    }

    @Override
    public Object invoke(MethodInvocation invocation) throws Throwable {
        if (!methods.isEnabled()) {
            return methods.unprotected().invoke(invocation);
        }
        CrashHooks hooks = methods.crashHooks();
        try {
            AdvisedMethod method = methods.find(invocation.getMethod(), invocation.getThis());
            return method.entryPoint().serve(invocation,
                    hooks == null ? method::invoke : call -> hooks.aroundCall(call, method::invoke));
        } catch (Throwable t) {
            RunningAttempt.leaving(t);
            throw t;
        }
    }

    @Override
    public Pointcut getPointcut() {
        return POINTCUT;
    }

    @Override
    public Advice getAdvice() {
        return this;
    }

    @Override
    public int getOrder() {
        return ORDER;
    }
}
