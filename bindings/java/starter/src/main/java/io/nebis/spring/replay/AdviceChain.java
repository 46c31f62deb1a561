// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.replay;

import io.nebis.engine.Result;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.lang.ScopedValue.CallableOp;
import java.security.CodeSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.AfterReturningAdvice;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.aspectj.AspectJAfterReturningAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * The other advice around a protected method.
 *
 * <p>A record that commits with the method's rows, or that several callers share, has the result as the method gave
 * it, so a replay must pass the advice that may mask it. Any other record has what that advice made of it, which must
 * not be encrypted twice. A header tells the two apart.
 */
public final class AdviceChain {
    private static final Pattern FRAMEWORK = Pattern.compile("(org\\.springframework|io\\.github\\.resilience4j"
            + "|io\\.micrometer|com\\.alibaba|org\\.apache\\.seata|com\\.baomidou)\\.|io\\.nebis\\.spring\\.core\\."
            + "(OuterAdvisor|IdempotentPostProcessor)");
    private static final String OWN_INTERCEPTORS =
            "io\\.nebis\\.spring\\.(jdbc\\.CompletingMethod|replay\\.AuthorizedMonoAdvice).*";

    private static final Header PENDING = new Header("Nebis-Advice", "pending");
    private static final Header APPLIED = new Header("Nebis-Advice", "applied");
    /** Advice with this order has declared an effect of its own, and runs only with the method. */
    private static final int ORDER_OF_EFFECTS = 2000;

    /** What a duplicate's checks return if they let it pass. */
    public static final Object PASSED = new Object();

    /** Marks the advisor that claims the key. */
    public interface Outer { }

    private final Class<?> targetClass;
    private final List<Object> checks;
    private final List<Object> aroundResult;
    private boolean mayChangeValue;
    private boolean seesResult;
    private boolean skipsReader;

    AdviceChain(ProxyMethodInvocation call, Class<?> targetClass) {
        this.targetClass = targetClass;
        ProxyFactory selected = new ProxyFactory();
        ProxyFactory replayed = new ProxyFactory();
        boolean inside = false;
        for (Advisor advisor : call.getProxy() instanceof Advised proxy ? proxy.getAdvisors() : new Advisor[0]) {
            inside |= advisor instanceof Outer;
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
            boolean isCheck = !after && (advice instanceof AuthorizedMonoAdvice || mayAuthorize(advisor, owner, own));
            boolean mayChangeResult = own && getsResult(advice) && orderOf(advisor) != ORDER_OF_EFFECTS;
            skipsReader |= inside && own && getsResult(advice) && !mayChangeResult;
            if (inside && isCheck) {
                selected.addAdvisor(advisor);
            }
            if (inside && (isCheck || mayChangeResult)) {
                replayed.addAdvisor(advisor);
                seesResult |= mayChangeResult;
            }
        }
        checks = interceptorsOf(selected, call);
        aroundResult = interceptorsOf(replayed, call);
    }

    private List<Object> interceptorsOf(ProxyFactory selected, ProxyMethodInvocation call) {
        if (selected.getAdvisorCount() > 0) {
            selected.addAdvisor(0, ExposeInvocationInterceptor.ADVISOR);
        }
        return selected.getInterceptorsAndDynamicInterceptionAdvice(call.getMethod(), targetClass);
    }

    private static boolean getsResult(Advice advice) {
        if (advice instanceof AspectJAfterReturningAdvice aspect) {
            MergedAnnotation<?> declared = MergedAnnotations.from(aspect.getAspectJAdviceMethod())
                    .get("org.aspectj.lang.annotation.AfterReturning");
            return !declared.isPresent() || !declared.getString("returning").isEmpty();
        }
        if (advice instanceof AbstractAspectJAdvice aspect) {
            return !aspect.isBeforeAdvice() && !aspect.isAfterAdvice();
        }
        return advice instanceof AfterReturningAdvice
                || advice instanceof MethodInterceptor && !advice.getClass().getName().matches(OWN_INTERCEPTORS);
    }

    private static int orderOf(Advisor advisor) {
        return advisor instanceof Ordered ordered ? ordered.getOrder() : Ordered.LOWEST_PRECEDENCE;
    }

    /** Nothing says whether advice without an order is meant to run before or after Nebis, so it may be a check. */
    private static boolean mayAuthorize(Advisor advisor, Class<?> owner, boolean own) {
        return own && orderOf(advisor) == Ordered.LOWEST_PRECEDENCE
                || owner.getName().startsWith("org.springframework.security.");
    }

    /** An application may use a framework's package, as those that began as one of its samples do. */
    private static boolean isShippedWith(Class<?> advice, Class<?> target) {
        CodeSource source = advice.getProtectionDomain().getCodeSource();
        return source != null && source.equals(target.getProtectionDomain().getCodeSource())
                && !source.equals(AdviceChain.class.getProtectionDomain().getCodeSource());
    }

    /** Returns whether the application's advice sees the value after the method, and so may mask or complete it. */
    public boolean mayChangeValue() {
        return mayChangeValue;
    }

    /** Returns whether a replay can pass advice that gets the result. */
    public boolean seesResult() {
        return seesResult;
    }

    /** Returns whether some advice gets the result, but not that of a replay. */
    public boolean skipsReader() {
        return skipsReader;
    }

    /** Runs the checks that Spring has put inside Nebis. Returns {@link #PASSED}, or the value of one that refuses. */
    public Object check(ProxyMethodInvocation call, CallableOp<Object, Throwable> result) throws Throwable {
        if (checks.isEmpty()) {
            return PASSED;
        }
        AtomicBoolean passed = new AtomicBoolean();
        try {
            Object refusal = run(checks, call, () -> {
                passed.set(true);
                return result.call();
            });
            return passed.get() ? PASSED : refusal;
        } catch (Throwable failure) {
            if (!passed.get()) {
                throw failure;
            }
            return PASSED;
        }
    }

    /** Notes in a value whether the advice has yet to see it. */
    public Result stamp(Result success, boolean isPending) {
        return !seesResult || success.notStored() ? success : success.with(List.of(isPending ? PENDING : APPLIED));
    }

    /** Notes in an exception that the first caller gets what the advice makes of it, if that is so. */
    public Result stampFailure(Result failure, boolean isPending) {
        return isPending ? stamp(failure, true) : failure;
    }

    /** Returns whether some advice has yet to see a stored result. The flag decides for one without a stamp. */
    boolean isPending(Response stored, boolean withoutStamp) {
        String stamp = stored.header(PENDING.name());
        return seesResult && (stamp == null ? withoutStamp : stamp.equals(PENDING.value()));
    }

    /** Runs the checks and the advice that may change a result, and returns what they make of this one. */
    public Object replay(ProxyMethodInvocation call, CallableOp<Object, Throwable> result) throws Throwable {
        return run(aroundResult, call, result);
    }

    private Object run(List<Object> advice, ProxyMethodInvocation call, CallableOp<Object, Throwable> result)
            throws Throwable {
        return new ReflectiveMethodInvocation(call.getProxy(), call.getThis(), call.getMethod(), call.getArguments(),
                targetClass, advice) {
            @Override
            protected Object invokeJoinpoint() throws Throwable {
                return result.call();
            }
        }.proceed();
    }
}
