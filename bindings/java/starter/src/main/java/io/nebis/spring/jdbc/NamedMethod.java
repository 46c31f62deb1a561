// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.support.Mocks;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The value of {@code commitsIn}. It stands for all overloads of the method, in all beans of the type.
 *
 * @param type the simple or full name of a class or an interface, or a bean's name
 */
record NamedMethod(String type, String method) {
    private static final Pattern NAME = Pattern.compile("(.+?)(?:\\.|#|::)([^.#:()]+)(?:\\(.*\\))?");

    static NamedMethod parse(String text) {
        Matcher parts = NAME.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("commitsIn is '" + text + "'; write a class and its method, such as "
                    + "\"OrderService.place\"");
        }
        return new NamedMethod(parts.group(1), parts.group(2));
    }

    /** Returns the proxies that begin the method's transactions. A test's mock has none. */
    List<Advised> transactionalProxies(ListableBeanFactory beans) {
        List<Advised> proxies = new ArrayList<>();
        boolean hasMethod = false;
        for (String name : beanNames(beans)) {
            if (!beans.isSingleton(name)) {
                throw refusal("the bean '" + name + "' is no singleton. Name a method of a singleton");
            }
            Object bean = beans.getBean(name);
            Class<?> targetClass = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
            List<Method> overloads = Arrays.stream(ReflectionUtils.getAllDeclaredMethods(targetClass))
                    .filter(one -> one.getName().equals(method)).toList();
            hasMethod |= !overloads.isEmpty();
            if (overloads.stream().filter(NamedMethod::isInterceptable)
                    .map(one -> DeclaredTransaction.of(one, targetClass, beans)).anyMatch(NamedMethod::canBegin)) {
                transactionalProxy(bean).ifPresent(proxies::add);
            }
            if (Mocks.isMock(bean)) {
                return List.of();
            }
        }
        if (proxies.isEmpty()) {
            throw refusal(hasMethod ? "that method begins no JDBC transaction that can write. Give it @Transactional, "
                    + "and make it public and not final"
                    : "that class has no method '" + method + "'. Correct the name");
        }
        return proxies;
    }

    private List<String> beanNames(ListableBeanFactory beans) {
        List<String> names = new ArrayList<>();
        Set<String> types = new TreeSet<>();
        for (String name : BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, Object.class, true, false)) {
            List<Class<?>> matching = typesOf(name, beans).filter(this::isNamed).toList();
            matching.forEach(one -> types.add(one.getName()));
            if (!matching.isEmpty() || name.equals(type)) {
                names.add(name);
            }
        }
        if (names.isEmpty()) {
            throw refusal("no bean has the class or interface '" + type + "'. Correct the name");
        }
        if (types.size() > 1) {
            throw refusal("'" + type + "' may be any of " + types + ". Write its package too");
        }
        return names;
    }

    /** Behind a JDK proxy, only the target shows the bean's class. */
    private static Stream<Class<?>> typesOf(String name, ListableBeanFactory beans) {
        Class<?> exposed = beans.getType(name, false);
        Class<?> target = beans instanceof ConfigurableListableBeanFactory factory
                ? AutoProxyUtils.determineTargetClass(factory, name) : null;
        return Stream.of(exposed, target).filter(Objects::nonNull).flatMap(one -> Supertypes.of(one).values().stream());
    }

    private boolean isNamed(Class<?> candidate) {
        return ("." + candidate.getName().replace('$', '.')).endsWith("." + type.replace('$', '.'));
    }

    private static boolean isInterceptable(Method one) {
        return (one.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) == 0;
    }

    private static boolean canBegin(DeclaredTransaction transaction) {
        return transaction != null && transaction.writes() && transaction.dataSource() != null
                && transaction.attribute().getPropagationBehavior() != TransactionDefinition.PROPAGATION_MANDATORY;
    }

    private static Optional<Advised> transactionalProxy(Object bean) {
        return Stream.iterate(bean, Advised.class::isInstance, AopProxyUtils::getSingletonTarget)
                .map(Advised.class::cast).filter(proxy -> !proxy.isFrozen() && Arrays.stream(proxy.getAdvisors())
                        .anyMatch(advisor -> advisor.getAdvice() instanceof TransactionInterceptor)).findFirst();
    }

    private IllegalArgumentException refusal(String problem) {
        return new IllegalArgumentException("commitsIn is '" + type + "." + method + "', but " + problem);
    }
}
