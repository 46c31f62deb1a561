// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.attempt.CrashHooks;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.declare.application.Declarations;
import io.nebis.spring.declare.application.RenamedMethods;
import io.nebis.spring.declare.application.StartProblems;
import io.nebis.spring.declare.application.StepNames;
import io.nebis.spring.declare.application.StreamBindings;
import io.nebis.spring.recovery.RegisteredMethods;
import io.nebis.spring.support.Wrappers;
import io.nebis.spring.watch.effects.ConnectionProbe;
import io.nebis.spring.web.ProtectedHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodClassKey;

/** Registers each method once. It looks up the engine and other beans only when it needs them. */
final class ProtectedMethods implements RegisteredMethods {
    private final ConfigurableListableBeanFactory beans;
    private final Map<MethodClassKey, AdvisedMethod> methods = new ConcurrentHashMap<>();
    private final Map<String, IdempotentMethod> byName = new ConcurrentHashMap<>();
    private final Map<Class<?>, Set<String>> beanNames = new ConcurrentHashMap<>();
    private final StartProblems problems = new StartProblems();
    private final CrashHooks crashHooks;
    private final UnprotectedCalls unprotected;
    private volatile Boolean enabled;
    private volatile boolean started;
    private volatile Collaborators shared;

    ProtectedMethods(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        crashHooks = ConnectionProbe.find(beans, CrashHooks.class);
        unprotected = new UnprotectedCalls(beans);
    }

    UnprotectedCalls unprotected() {
        return unprotected;
    }

    /** Returns null outside a crash test. */
    CrashHooks crashHooks() {
        return crashHooks;
    }

    @Override
    public boolean isEnabled() {
        if (enabled == null) {
            enabled = BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, NativeEngine.class, true, false)
                    .length > 0;
        }
        return enabled;
    }

    AdvisedMethod find(Method invoked, Object target) {
        MethodClassKey key = new MethodClassKey(invoked, target.getClass());
        AdvisedMethod method = methods.get(key);
        if (method == null) {
            Class<?> targetClass = Wrappers.targetClass(target);
            Class<?> declaring = invoked.getDeclaringClass();
            // The class behind a repository or an HTTP client is generated or shared, so it cannot name an operation.
            method = Proxy.isProxyClass(targetClass) || !declaring.isAssignableFrom(targetClass)
                    ? register(invoked, declaring)
                    : register(AopUtils.getMostSpecificMethod(invoked, targetClass), targetClass);
            methods.put(key, method);
        }
        return method;
    }

    StartProblems problems() {
        return problems;
    }

    void registerAtStart(Method method, Class<?> targetClass) {
        problems.check(() -> register(method, targetClass));
    }

    /** It holds no lock, because it creates beans. The engine accepts a repeated registration. */
    private AdvisedMethod register(Method method, Class<?> targetClass) {
        MethodClassKey key = new MethodClassKey(method, targetClass);
        if (!methods.containsKey(key)) {
            IdempotentStep step = DeclaredMethod.stepOf(method);
            methods.putIfAbsent(key, step == null ? create(method, targetClass, null)
                    : new StepMethod(method, beans.resolveEmbeddedValue(step.value()),
                            request -> create(method, targetClass, request)));
        }
        return methods.get(key);
    }

    /** Returns the controller's protected method, or null if Nebis is disabled. */
    ProtectedHandler handler(Method method, Object bean) {
        return isEnabled() && find(method, bean) instanceof ProtectedMethod found ? found : null;
    }

    void noteBean(Class<?> targetClass, String name) {
        beanNames.computeIfAbsent(targetClass, unused -> ConcurrentHashMap.newKeySet()).add(name);
    }

    @Override
    public Optional<Advised> proxyOf(IdempotentMethod method) {
        Set<String> names = beanNames.getOrDefault(method.targetClass(), Set.of());
        Object bean = names.size() == 1 ? beans.getBean(names.iterator().next()) : null;
        return Stream.iterate(bean, Advised.class::isInstance, AopProxyUtils::getSingletonTarget)
                .map(Advised.class::cast)
                .filter(proxy -> Arrays.stream(proxy.getAdvisors()).anyMatch(OuterAdvisor.class::isInstance))
                .findFirst().filter(proxy -> AopProxyUtils.getSingletonTarget(proxy) != null);
    }

    @Override
    public IdempotentMethod named(String operation) {
        return byName.get(operation);
    }

    @Override
    public List<IdempotentMethod> all() {
        return registered().stream().map(ProtectedMethod::method).toList();
    }

    List<ProtectedMethod> registered() {
        return methods.values().stream().distinct().flatMap(method -> method instanceof StepMethod step
                ? step.registered().stream() : Stream.of((ProtectedMethod) method)).toList();
    }

    /** Start-up has registered all the methods that it can find. A test's mock of an interface may hide others. */
    void started(boolean hasMocks) {
        registerSteps();
        if (!hasMocks && problems.isEmpty()) {
            problems.check(() -> StepNames.check(all(), beans));
        }
        problems.check(() -> Declarations.check(all()));
        problems.check(() -> StreamBindings.check(all(), beans));
        if (problems.isEmpty() && shared != null) {
            problems.check(() -> RenamedMethods.check(all(), shared));
        }
        problems.report();
        started = true;
    }

    private ProtectedMethod create(Method method, Class<?> targetClass, IdempotentMethod request) {
        if (shared == null) {
            shared = Collaborators.find(beans);
        }
        try {
            ProtectedMethod created =
                    new ProtectedMethod(new DeclaredMethod(method, targetClass, request, shared), shared, crashHooks);
            checkSharing(created.method(), byName.putIfAbsent(created.method().name(), created.method()));
            if (started) {
                Declarations.check(List.of(created.method()));
            }
            return created;
        } catch (IllegalArgumentException | NativeException e) {
            throw StartupChecks.refusal(method, e.getMessage(), e);
        }
    }

    /** A test may start the steps' beans without any request. */
    private void registerSteps() {
        List<IdempotentMethod> requests = all().stream().filter(IdempotentMethod::hasSteps).toList();
        boolean knowsAllRequests = problems.isEmpty() && !requests.isEmpty();
        UndoQuestions questions = new UndoQuestions(requests);
        for (AdvisedMethod method : List.copyOf(methods.values())) {
            if (!(method instanceof StepMethod step)) {
                continue;
            }
            List<IdempotentMethod> users = requests.stream().filter(one -> one.steps().contains(step.name())).toList();
            users.forEach(request -> problems.check(() -> questions.register(step, request)));
            if (users.isEmpty() && step.registered().isEmpty() && knowsAllRequests) {
                problems.add(StartupChecks.refusal(step.method(), "no @Idempotent method lists the step '"
                        + step.name() + "'; add it to the steps of its request", null));
            }
        }
        problems.check(questions::check);
    }

    private static void checkSharing(DeclaredMethod method, DeclaredMethod other) {
        if (other == null || method.annotation().shared() && other.annotation().shared()
                || method.method().equals(other.method()) && method.targetClass() == other.targetClass()) {
            return;
        }
        if (method.isStep() || other.isStep()) {
            // Several implementations of one interface are one step.
            if (method.annotation().equals(other.annotation())
                    && method.method().getName().equals(other.method().getName())) {
                return;
            }
            throw new IllegalArgumentException(StartupChecks.describe(other.method()) + " also has the operation '"
                    + method.name() + "'; give each step its own name");
        }
        throw new IllegalArgumentException(other.targetClass().getName() + "." + other.method().getName()
                + "() also has the bizType '" + method.name() + "', so one would get the other's value and not run. If "
                + "they do the same work, set shared = true on both. Otherwise give each a new bizType. If they have "
                + "records, also set nebis.idempotent.operations.<bizType>.previous-names=" + method.name()
                + " for each, or their retries run again");
    }
}
