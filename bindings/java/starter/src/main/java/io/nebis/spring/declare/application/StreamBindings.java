// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.application;

import io.nebis.spring.declare.EntryPointChecks;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.support.Accessors;
import io.nebis.spring.support.NebisStartupException;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.effects.DeclaredEffects;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.SubscribableChannel;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Finds the bindings of Spring Cloud Stream that would drop a message for which Nebis throws. The binders for RabbitMQ
 * and Kafka do so after three tries, unless they have a dead-letter queue. Nebis does not know the queues of other
 * binders, so their bindings need an error handler.
 */
public final class StreamBindings {
    private static final String PACKAGE = "org.springframework.cloud.stream.";
    private static final String FUNCTION = PACKAGE + "function.BindableFunctionProxyFactory";
    private static final String RABBIT = PACKAGE + "binder.rabbit.RabbitMessageChannelBinder";
    private static final String KAFKA = PACKAGE + "binder.kafka.KafkaMessageChannelBinder";
    private static final String TEST = PACKAGE + "binder.test.TestChannelBinder";
    private static final String PROPERTY = "spring.cloud.stream.";

    private final List<IdempotentMethod> methods;
    private final ConfigurableListableBeanFactory beans;

    private StreamBindings(List<IdempotentMethod> methods, ConfigurableListableBeanFactory beans) {
        this.methods = methods;
        this.beans = beans;
    }

    /** Throws one error for all such bindings. */
    public static void check(List<IdempotentMethod> methods, ConfigurableListableBeanFactory beans) {
        if (ClassUtils.isPresent(FUNCTION, beans.getBeanClassLoader())) {
            new StreamBindings(methods, beans).check();
        }
    }

    private void check() {
        List<String> problems = new ArrayList<>();
        List<String> remedies = new ArrayList<>();
        for (Object function : beans.getBeansOfType(type(FUNCTION)).values()) {
            String definition = Objects.toString(Accessors.call(function, "getFunctionDefinition"), "");
            IdempotentMethod method = reachedBy(definition);
            for (Object binding : method == null ? List.of() : (Collection<?>) Accessors.call(function, "getInputs")) {
                List<String> changes = changesFor(binding.toString());
                if (!changes.isEmpty()) {
                    problems.add("The binding '" + binding + "' would drop a message for which "
                            + StartupChecks.describe(method.method()) + " has no answer, as after a crash.");
                    remedies.addAll(changes);
                }
            }
        }
        if (!problems.isEmpty()) {
            throw new NebisStartupException(String.join("\n", problems), "Let each binding keep such a message, as "
                    + "docs/spring/integrations.md describes:\n    " + String.join("\n    ", remedies));
        }
    }

    /** Returns a protected method of the functions, or one with an outside effect among the beans that they use. */
    private IdempotentMethod reachedBy(String definition) {
        List<String> functions = Arrays.stream(definition.split("[|,]")).map(String::strip).toList();
        Set<String> used = new HashSet<>();
        functions.forEach(name -> addWithDependencies(name, used));
        Stream<IdempotentMethod> own = functions.stream().flatMap(this::methodsOf);
        Stream<IdempotentMethod> routed = !functions.contains("functionRouter") ? Stream.empty()
                : methods.stream().filter(EntryPointChecks::isStreamConsumer);
        Stream<IdempotentMethod> external = used.stream().sorted().flatMap(this::methodsOf)
                .filter(method -> method.effects() == DeclaredEffects.EXTERNAL);
        return Stream.of(own, routed, external).flatMap(found -> found).findFirst().orElse(null);
    }

    private void addWithDependencies(String name, Set<String> used) {
        if (used.add(name)) {
            Arrays.stream(beans.getDependenciesForBean(name)).forEach(next -> addWithDependencies(next, used));
        }
    }

    private Stream<IdempotentMethod> methodsOf(String name) {
        Object bean = beans.getSingleton(name);
        Class<?> type = bean == null ? null : ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
        return methods.stream().filter(method -> method.targetClass() == type);
    }

    /** Returns nothing if the binding keeps a failed message. */
    private List<String> changesFor(String binding) {
        Object all = beans.getBean(type(PACKAGE + "config.BindingServiceProperties"));
        BeanWrapper general = new BeanWrapperImpl(Accessors.call(all, "getBindingProperties", binding));
        Object binder = binderNamed((String) general.getPropertyValue("binder"));
        boolean isRabbit = Supertypes.include(binder.getClass(), Set.of(RABBIT));
        if (!isRabbit && !Supertypes.include(binder.getClass(), Set.of(KAFKA))) {
            boolean isForTests = Supertypes.include(binder.getClass(), Set.of(TEST));
            return isForTests || hasText(general, "errorHandlerDefinition") ? List.of() : List.of(PROPERTY + "bindings."
                    + binding + ".error-handler-definition=<a Consumer<ErrorMessage> that keeps the message>");
        }
        BeanWrapper own = new BeanWrapperImpl(Accessors.call(binder, "getExtendedConsumerProperties", binding));
        List<String> changes = new ArrayList<>();
        if (!hasText(general, "group")) {
            changes.add(PROPERTY + "bindings." + binding + ".group=<a name for this application>");
        }
        if (hasText(general, "errorHandlerDefinition")) {
            changes.add("remove " + PROPERTY + "bindings." + binding + ".error-handler-definition, which replaces the "
                    + "dead-letter queue");
        }
        if (isRabbit ? !hasRabbitDeadLetters(own) : !isTrue(own, "enableDlq")) {
            changes.add(isRabbit ? PROPERTY + "rabbit.bindings." + binding + ".consumer.auto-bind-dlq=true"
                    : PROPERTY + "kafka.bindings." + binding + ".consumer.enable-dlq=true");
        }
        if (isRabbit && !isTrue(own, "durableSubscription")) {
            changes.add(PROPERTY + "rabbit.bindings." + binding + ".consumer.durable-subscription=true");
        }
        return changes;
    }

    /** The name is null for the default binder. */
    private Object binderNamed(String name) {
        Class<?> factory = type(PACKAGE + "binder.BinderFactory");
        return ReflectionUtils.invokeMethod(ClassUtils.getMethod(factory, "getBinder", String.class, Class.class),
                beans.getBean(factory), name, SubscribableChannel.class);
    }

    private Class<?> type(String name) {
        return ClassUtils.resolveClassName(name, beans.getBeanClassLoader());
    }

    private static boolean hasRabbitDeadLetters(BeanWrapper own) {
        return isTrue(own, "autoBindDlq") || isTrue(own, "republishToDlq") && hasText(own, "deadLetterExchange");
    }

    private static boolean isTrue(BeanWrapper properties, String name) {
        return Boolean.TRUE.equals(properties.getPropertyValue(name));
    }

    private static boolean hasText(BeanWrapper properties, String name) {
        return StringUtils.hasText((String) properties.getPropertyValue(name));
    }
}
