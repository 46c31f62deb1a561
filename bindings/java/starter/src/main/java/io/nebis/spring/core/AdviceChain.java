// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.caller.ReactiveCaller;
import java.security.CodeSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.aopalliance.aop.Advice;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.aspectj.AspectJAfterReturningAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.core.Ordered;

/** The other advice around a protected method. */
final class AdviceChain {
    private static final Pattern FRAMEWORK = Pattern.compile("(org\\.springframework|io\\.github\\.resilience4j"
            + "|io\\.micrometer|com\\.alibaba|org\\.apache\\.seata|com\\.baomidou)\\.|io\\.nebis\\.spring\\.core\\."
            + "(OuterAdvisor|IdempotentPostProcessor)");

    /** What a duplicate's checks return if they let it pass. */
    static final Object PASSED = new Object();

    private final Class<?> targetClass;
    private final List<Object> checks;
    private boolean mayChangeValue;

    AdviceChain(ProxyMethodInvocation call, Class<?> targetClass) {
        this.targetClass = targetClass;
        ProxyFactory selected = new ProxyFactory();
        boolean inside = false;
        for (Advisor advisor : call.getProxy() instanceof Advised proxy ? proxy.getAdvisors() : new Advisor[0]) {
            inside |= advisor instanceof OuterAdvisor;
            if (advisor instanceof PointcutAdvisor limited
                    && !limited.getPointcut().getMethodMatcher().matches(call.getMethod(), targetClass)) {
                continue;
            }
            Advice advice = advisor.getAdvice();
            AbstractAspectJAdvice aspect = advice instanceof AbstractAspectJAdvice found ? found : null;
            Class<?> owner = aspect != null ? aspect.getAspectJAdviceMethod().getDeclaringClass() : advice.getClass();
            boolean own = !FRAMEWORK.matcher(owner.getName()).lookingAt() || isShippedWith(owner, targetClass);
            boolean after = aspect != null && aspect.isAfterAdvice();
            mayChangeValue |= own && (aspect == null || advice instanceof AspectJAfterReturningAdvice
                    || !after && !aspect.isBeforeAdvice());
            if (inside && !after && (advice instanceof AuthorizedMonoAdvice || mayAuthorize(advisor, owner, own))) {
                selected.addAdvisor(advisor);
            }
        }
        if (selected.getAdvisorCount() > 0) {
            selected.addAdvisor(0, ExposeInvocationInterceptor.ADVISOR);
        }
        checks = selected.getInterceptorsAndDynamicInterceptionAdvice(call.getMethod(), targetClass);
    }

    /** Nothing says whether advice without an order is meant to run before or after Nebis, so it may be a check. */
    private static boolean mayAuthorize(Advisor advisor, Class<?> owner, boolean own) {
        boolean unordered = !(advisor instanceof Ordered ordered) || ordered.getOrder() == Ordered.LOWEST_PRECEDENCE;
        return own && unordered || owner.getName().startsWith("org.springframework.security.");
    }

    /** An application may use a framework's package, as those that began as one of its samples do. */
    private static boolean isShippedWith(Class<?> advice, Class<?> target) {
        CodeSource source = advice.getProtectionDomain().getCodeSource();
        return source != null && source.equals(target.getProtectionDomain().getCodeSource())
                && !source.equals(AdviceChain.class.getProtectionDomain().getCodeSource());
    }

    /** Returns whether the application's advice sees the value after the method, and so may mask or complete it. */
    boolean mayChangeValue() {
        return mayChangeValue;
    }

    /** Runs the checks that Spring has put inside Nebis. Returns {@link #PASSED}, or the value of one that refuses. */
    Object check(ProxyMethodInvocation call, ReactiveCaller.Action<Object, Throwable> result) throws Throwable {
        if (checks.isEmpty()) {
            return PASSED;
        }
        AtomicBoolean passed = new AtomicBoolean();
        try {
            Object refusal = new ReflectiveMethodInvocation(call.getProxy(), call.getThis(), call.getMethod(),
                    call.getArguments(), targetClass, checks) {
                @Override
                protected Object invokeJoinpoint() throws Throwable {
                    passed.set(true);
                    return result.run();
                }
            }.proceed();
            return passed.get() ? PASSED : refusal;
        } catch (Throwable failure) {
            if (!passed.get()) {
                throw failure;
            }
            return PASSED;
        }
    }
}
