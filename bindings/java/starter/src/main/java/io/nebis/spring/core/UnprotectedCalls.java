// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Attempt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.arguments.ArgumentJson;
import io.nebis.spring.caller.Callers;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.key.ExpressionContext;
import io.nebis.spring.key.ExpressionKey;
import io.nebis.spring.key.HeaderReader;
import io.nebis.spring.key.KeyParts;
import io.nebis.spring.key.Parameters;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.support.Wrappers;
import io.nebis.spring.value.ReturnTypes;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.DigestUtils;
import reactor.core.publisher.Mono;

/**
 * Runs methods without an engine, and gives them the keys that {@code enforcement: off} would. A request has none. A
 * step has one for its run of the request and its item, because it passes that key to another system.
 */
final class UnprotectedCalls implements MethodInterceptor {
    private final ConfigurableBeanFactory beans;
    private final Map<Method, Function<MethodInvocation, UnaryOperator<Object>>> byMethod = new ConcurrentHashMap<>();

    /** {@code run} is null unless the method has steps. */
    private record Context(String key, String run, String providerKey) implements IdempotentContext {
        Context(String key, String run) {
            this(key, run, key.isEmpty() ? UUID.randomUUID().toString().replace("-", "") : key);
        }

        @Override
        public Attempt attempt() {
            return new Attempt(key, "", "", 0, 1);
        }

        @Override
        public boolean holdsLease() {
            return true;
        }

        @Override
        public boolean isStep() {
            return !key.isEmpty();
        }

        @Override
        public String toString() {
            return "an unprotected call";
        }
    }

    private record StepInvocation(String bizType, Method method, Object[] arguments) implements IdempotentInvocation {
        @Override
        public String header(String name) {
            return null; // an expression reads headers from the arguments
        }
    }

    /** It is loaded only if the application has Reactor. */
    private static final class Monos {
        static Object within(Object mono, UnaryOperator<Object> context, Object onThread) {
            return ((Mono<?>) mono).contextWrite(outer -> outer.put(IdempotentContext.class,
                    context.apply(outer.getOrDefault(IdempotentContext.class, onThread))));
        }
    }

    UnprotectedCalls(ConfigurableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public Object invoke(MethodInvocation call) throws Throwable {
        Method method = AopUtils.getMostSpecificMethod(call.getMethod(), Wrappers.targetClass(call.getThis()));
        if (!byMethod.containsKey(method)) {
            byMethod.putIfAbsent(method, contexts(method)); // it holds no lock, because it may create beans
        }
        UnaryOperator<Object> context = byMethod.get(method).apply(call);
        Object outer = CurrentAttempt.get();
        if (ReturnTypes.returnsMono(method)) {
            Object mono = call.proceed();
            return mono == null ? null : Monos.within(mono, context, outer);
        }
        CurrentAttempt.set(context.apply(outer));
        try {
            return call.proceed();
        } finally {
            CurrentAttempt.set(outer);
        }
    }

    /** For each call, the result turns the caller's context, which may be null, into the method's own. */
    private Function<MethodInvocation, UnaryOperator<Object>> contexts(Method method) {
        IdempotentStep step = DeclaredMethod.stepOf(method);
        if (step == null) {
            Idempotent request = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
            boolean hasSteps = request != null && request.steps().length > 0;
            return call -> caller -> new Context("", hasSteps ? UUID.randomUUID().toString() : null);
        }
        Function<MethodInvocation, String> items = items(method, step);
        return call -> caller -> {
            if (!(caller instanceof Context request) || request.run() == null) {
                return new Context("", null);
            }
            String identity = String.join("\n", request.run(), step.value(), items.apply(call));
            return new Context(DigestUtils.md5DigestAsHex(identity.getBytes(StandardCharsets.UTF_8)), null);
        };
    }

    private Function<MethodInvocation, String> items(Method method, IdempotentStep step) {
        if (step.item().isEmpty()) {
            return call -> "";
        }
        Parameters parameters = new Parameters(method);
        ExpressionKey item = new ExpressionKey(step.item(), parameters, new HeaderReader(parameters),
                new Callers(beans), ExpressionContext.of(beans));
        KeyParts parts = new KeyParts(new ArgumentJson(), UnaryOperator.identity());
        // Items without an id must not share a key.
        return call -> Objects.requireNonNullElseGet(item.key(new StepInvocation(step.value(), method,
                call.getArguments()), parts), () -> UUID.randomUUID().toString());
    }
}
