// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentMonos;
import io.nebis.spring.WithoutEffect;
import io.nebis.spring.value.ReturnTypes;
import java.util.concurrent.atomic.AtomicReference;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import reactor.core.publisher.Mono;

/** Applies {@link WithoutEffect}. */
final class HarmlessAdvisor extends DefaultPointcutAdvisor {
    private static final long serialVersionUID = 1;

    HarmlessAdvisor() {
        super(new ComposablePointcut(new AnnotationMatchingPointcut(WithoutEffect.class, true))
                .union(new AnnotationMatchingPointcut(null, WithoutEffect.class, true)),
                (MethodInterceptor) HarmlessAdvisor::invoke);
    }

    /** It must surround a transaction, and the submission of an {@code @Async} task, whose advice Spring puts first. */
    static void moveToFront(Advised proxy) {
        for (int i = 1; i < proxy.getAdvisorCount(); i++) {
            if (proxy.getAdvisors()[i] instanceof HarmlessAdvisor harmless) {
                proxy.removeAdvisor(i);
                proxy.addAdvisor(0, harmless);
            }
        }
    }

    private static Object invoke(MethodInvocation call) {
        AtomicReference<Object> value = new AtomicReference<>();
        IdempotentContext.current().withoutEffect(() -> value.set(proceed(call)));
        return ReturnTypes.returnsMono(call.getMethod()) ? Monos.exempt(value.get()) : value.get();
    }

    @SuppressWarnings("unchecked") // the proxy lets the method's own checked exceptions through
    private static <T extends Throwable> Object proceed(MethodInvocation call) throws T {
        try {
            return call.proceed();
        } catch (Throwable failure) {
            throw (T) failure;
        }
    }

    /** Is loaded only if the application has Reactor. */
    private static final class Monos {
        static Object exempt(Object value) {
            return value instanceof Mono<?> mono ? IdempotentMonos.withoutEffect(mono) : value;
        }
    }
}
