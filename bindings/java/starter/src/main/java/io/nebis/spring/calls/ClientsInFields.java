// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import io.nebis.spring.support.Wrappers;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Watches the HTTP clients that are no beans, but which a bean holds: in a field, in a collection or another object of
 * its own packages, or behind an {@code @HttpExchange} proxy. Spring's own clients, as for tokens, are left alone.
 */
public final class ClientsInFields implements BeanPostProcessor, SmartInitializingSingleton {
    private static final ClassLoader LOADER = ClientsInFields.class.getClassLoader();
    private static final boolean HAS_REST = ClassUtils.isPresent("org.springframework.web.client.RestClient", LOADER);
    private static final boolean HAS_WEB_CLIENT =
            ClassUtils.isPresent("org.springframework.web.reactive.function.client.WebClient", LOADER);
    private static final Pattern PLATFORM = Pattern.compile("(java|jdk|sun|jakarta|org\\.springframework)\\..*");
    /** The classes between an {@code @HttpExchange} proxy and its client. */
    private static final Pattern EXCHANGE = Pattern.compile(
            "org\\.springframework\\.web\\.(service\\.invoker\\.HttpService|.*client\\.support\\.\\w+Adapter).*");
    private static final int MAX_DEPTH = 8;
    private static final int MAX_ELEMENTS = 100;
    private static final int MAX_OBJECTS_OF_ROOT = 200;
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return Stream.<Class<?>>iterate(type, owner -> owner != null && isReadable(owner), Class::getSuperclass)
                    .flatMap(owner -> Arrays.stream(owner.getDeclaredFields()))
                    .filter(field -> !field.getType().isPrimitive() && field.trySetAccessible()).toList();
        }
    };

    /** The beans of the start, which one search covers. Null afterwards. */
    private List<Object> early = new ArrayList<>();

    private record Found(Object object, String family, int depth) { }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!keepForLater(bean)) {
            watchBelow(List.of(bean));
        }
        return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {
        List<Object> beans;
        synchronized (this) {
            beans = Objects.requireNonNullElse(early, List.of());
            early = null;
        }
        watchBelow(beans);
    }

    /** Returns the start of a class's name that its application's classes share, such as "com.acme.". */
    public static String familyOf(Class<?> type) {
        String[] parts = type.getName().split("\\.");
        return parts.length == 1 ? "" : parts.length == 2 ? parts[0] + "." : parts[0] + "." + parts[1] + ".";
    }

    /** Watches these objects if they are clients, and otherwise the clients that they hold. */
    public static void watchBelow(List<Object> roots) {
        if (!HAS_REST) {
            return;
        }
        Set<Object> known = Collections.newSetFromMap(new IdentityHashMap<>());
        Queue<Found> pending = new ArrayDeque<>();
        roots.stream().map(ClientsInFields::targetOf).filter(known::add)
                .forEach(root -> pending.add(new Found(root, familyOf(root.getClass()), 0)));
        for (long left = (long) MAX_OBJECTS_OF_ROOT * roots.size(); left > 0 && !pending.isEmpty(); left--) {
            Found next = pending.remove();
            Object object = next.object();
            if (RestWatcher.watch(object) || HAS_WEB_CLIENT && WebClientWatcher.watch(object)
                    || next.depth() == MAX_DEPTH) {
                continue;
            }
            try {
                partsOf(object).filter(part -> part != null && mayLeadToClient(part, next.family()) && known.add(part))
                        .forEach(part -> pending.add(new Found(part, next.family(), next.depth() + 1)));
            } catch (RuntimeException | LinkageError unreadable) {
                // A collection has changed meanwhile, or a field has the type of a missing library.
                LogFactory.getLog(ClientsInFields.class).debug("Cannot search " + object.getClass(), unreadable);
            }
        }
    }

    private synchronized boolean keepForLater(Object bean) {
        return early != null && early.add(bean);
    }

    private static Object targetOf(Object bean) {
        Object target = AopProxyUtils.getSingletonTarget(bean);
        return target == null ? bean : targetOf(target);
    }

    private static boolean isReadable(Class<?> type) {
        return !PLATFORM.matcher(type.getName()).matches() || EXCHANGE.matcher(type.getName()).matches();
    }

    private static boolean mayLeadToClient(Object part, String family) {
        String name = part.getClass().getName();
        return name.startsWith(family) && !PLATFORM.matcher(name).matches() || name.startsWith("java.util.")
                || name.startsWith("org.springframework.web.") || name.startsWith("kotlin.")
                || part instanceof Object[] || part instanceof Advised && Proxy.isProxyClass(part.getClass())
                || Wrappers.types(part).anyMatch(type -> type.getName().endsWith(".web.client.RestTemplate"));
    }

    private static Stream<?> partsOf(Object object) {
        Class<?> type = object.getClass();
        if (object instanceof Advised proxy) {
            return Arrays.stream(proxy.getAdvisors()).map(Advisor::getAdvice)
                    .filter(advice -> EXCHANGE.matcher(advice.getClass().getName()).matches());
        }
        if (object instanceof Object[] elements) {
            return Arrays.stream(elements).limit(MAX_ELEMENTS);
        }
        if (!type.getName().startsWith("java.util.")) {
            return FIELDS.get(type).stream().map(field -> ReflectionUtils.getField(field, object));
        }
        Stream<?> elements = object instanceof Map<?, ?> map ? map.values().stream()
                : object instanceof Collection<?> collection ? collection.stream()
                : object instanceof Optional<?> optional ? optional.stream()
                : object instanceof AtomicReference<?> reference ? Stream.of(reference.get()) : Stream.empty();
        return elements.limit(MAX_ELEMENTS);
    }
}
