// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.IdempotentCalls;
import io.nebis.spring.calls.ChangingCalls;
import io.nebis.spring.calls.ClientsInFields;
import io.nebis.spring.declare.code.ByteCode;
import io.nebis.spring.declare.code.MethodCode;
import io.nebis.spring.declare.code.MethodCode.Member;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.effects.DeclaredEffects;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/** Follows a method's calls through the application's byte code, to those of Spring's HTTP clients. */
public final class ReachableCalls {
    private static final int MAX_METHODS = 5000;
    private static final Pattern CLIENT =
            Pattern.compile("org\\.springframework\\..*\\.(RestTemplate|RestOperations|RestClient|WebClient)");
    private static final Pattern CHANGES = Pattern.compile("(post|put|patch|delete).*");
    private static final Set<String> TAKES_METHOD = Set.of("exchange", "execute", "method");
    /** Such a method has its own record or transaction, or makes a bean. */
    private static final Set<String> BOUNDARIES =
            Set.of("Idempotent", "IdempotentStep", "WithoutEffect", "GlobalTransactional", "Bean");
    private static final Map<ConfigurableListableBeanFactory, List<Class<?>>> BEAN_CLASSES =
            Collections.synchronizedMap(new WeakHashMap<>());

    private final ConfigurableListableBeanFactory beans;
    private final Class<?> bean;
    /** The code that the method may run, with its names. */
    private final Map<MethodCode, String> reached = new LinkedHashMap<>();
    private final Queue<MethodCode> pending = new ArrayDeque<>();
    private final Map<String, List<Class<?>>> receivers = new HashMap<>();

    /** Finds nothing for a method whose calls cannot hold its key. */
    public ReachableCalls(DeclaredMethod method, BeanFactory beans) {
        this.beans = (ConfigurableListableBeanFactory) beans;
        bean = method.targetClass();
        boolean declaresCalls = method.effects() == DeclaredEffects.EXTERNAL && !method.hasSteps();
        String signature = ByteCode.signatureOf(method.method());
        if (!declaresCalls && !"retry".equals(method.requestedSetting("on-unknown"))) {
            follow(method.method().getDeclaringClass(), signature, Set.of("GlobalTransactional"));
        }
        Set<Member> followed = new HashSet<>();
        while (!pending.isEmpty() && reached.size() < MAX_METHODS) {
            pending.remove().calls().stream().filter(followed::add).forEach(this::follow);
        }
    }

    /** Returns the name of a method that sends a changing call, or null. */
    public String sender() {
        return reached.keySet().stream().filter(ReachableCalls::sendsChange).map(reached::get).findFirst().orElse(null);
    }

    /** Throws if such a call may go through a client that is created during the request, and so cannot be watched. */
    public void checkClients() {
        reached.forEach((code, name) -> {
            boolean passesItOn = code.calls().stream().noneMatch(call -> isOfClient(call) && isRequest(call));
            if (code.calls().stream().anyMatch(ReachableCalls::createsClient)
                    && (sendsChange(code) || passesItOn && sender() != null)) {
                throw new IllegalArgumentException(name + " creates an HTTP client whose calls Nebis cannot see, so a "
                        + "retry after a failure would repeat them; keep the client in a field that is set when its "
                        + "bean is created, or build it from an injected builder");
            }
        });
    }

    /** Returns what watches the clients in static fields. That initializes their classes, so run it only in a call. */
    public Runnable watchOfStaticClients() {
        List<Member> fields = reached.keySet().stream().flatMap(code -> code.fields().stream()).distinct().toList();
        Set<String> holders = fields.stream().filter(ReachableCalls::holdsClient).map(Member::owner)
                .collect(Collectors.toSet());
        List<Member> roots = fields.stream().filter(field -> field.isStatic()
                && (holdsClient(field) || holders.contains(field.type()))).toList();
        ClassLoader loader = bean.getClassLoader();
        return SingletonSupplier.of(() -> {
            List<Object> values = roots.stream().map(field -> valueOf(field, loader)).filter(Objects::nonNull).toList();
            ClientsInFields.watchBelow(values);
            return true;
        })::get;
    }

    private void follow(Member call) {
        if (!call.owner().startsWith(ClientsInFields.familyOf(bean))) {
            return;
        }
        for (Class<?> type : receivers.computeIfAbsent(call.owner(), this::receiversOf)) {
            follow(type, call.name() + call.type(), BOUNDARIES);
            // A library calls the methods of an anonymous class. No retry repeats what follows a commit.
            if ("<init>".equals(call.name()) && type.isAnonymousClass()) {
                MethodCode.of(type).keySet().stream().filter(signature -> !signature.startsWith("afterCommit("))
                        .forEach(signature -> follow(type, signature, BOUNDARIES));
            }
        }
    }

    private void follow(Class<?> type, String signature, Set<String> boundaries) {
        for (Class<?> owner : Supertypes.of(type).values()) {
            MethodCode code = Supertypes.isJdk(owner) ? null : MethodCode.of(owner).get(signature);
            if (code == null) {
                continue;
            }
            String name = signature.replaceFirst("\\(.*", "").replaceFirst("^lambda\\$(.*)\\$\\d+$", "$1");
            if (Collections.disjoint(code.annotations(), boundaries)
                    && reached.putIfAbsent(code, ClassUtils.getShortName(owner) + "." + name + "()") == null) {
                pending.add(code);
            }
            return;
        }
    }

    /** Returns the class and those of its beans. */
    private List<Class<?>> receiversOf(String name) {
        Class<?> owner = Supertypes.loadSubtype(name, Object.class, bean.getClassLoader());
        if (owner == null) {
            return List.of();
        }
        List<Class<?>> types = new ArrayList<>(List.of(owner));
        BEAN_CLASSES.computeIfAbsent(beans, ReachableCalls::classesOf).stream().filter(owner::isAssignableFrom)
                .forEach(types::add);
        return types;
    }

    /** It creates no bean, and looks behind proxies. */
    private static List<Class<?>> classesOf(ConfigurableListableBeanFactory beans) {
        return Stream.of(beans.getBeanDefinitionNames()).filter(name -> !beans.getBeanDefinition(name).isAbstract())
                .<Class<?>>map(name -> beans.getMergedBeanDefinition(name).getAttribute(
                        AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE) instanceof Class<?> target
                        ? target : beans.getType(name, false))
                .filter(Objects::nonNull).<Class<?>>map(ClassUtils::getUserClass).distinct().toList();
    }

    private static boolean isOfClient(Member call) {
        return CLIENT.matcher(call.owner()).matches();
    }

    private static boolean isRequest(Member call) {
        return CHANGES.matcher(call.name()).matches() || TAKES_METHOD.contains(call.name())
                || call.name().matches("(get|head|options)(For.*)?");
    }

    /** A RestClient that is made from a RestTemplate has its request factory. */
    private static boolean createsClient(Member call) {
        boolean isNew = "<init>".equals(call.name());
        return isOfClient(call) ? isNew || call.isStatic() && !call.type().contains("/RestTemplate;")
                : isNew && call.owner().matches("org\\.springframework\\..*\\.RestTemplateBuilder");
    }

    private static boolean sendsChange(MethodCode code) {
        List<String> named = code.fields().stream().filter(field -> field.owner().endsWith(".http.HttpMethod"))
                .map(Member::name).toList();
        boolean namesOnlyReads = !named.isEmpty() && named.stream().allMatch(ChangingCalls::isSafe);
        boolean isExchange = code.annotations().stream()
                .anyMatch(name -> name.matches("(Post|Put|Patch|Delete)Exchange"));
        return isExchange || !code.constants().contains(IdempotentCalls.READ)
                && code.calls().stream().filter(ReachableCalls::isOfClient).map(Member::name)
                        .anyMatch(name -> CHANGES.matcher(name).matches()
                                || TAKES_METHOD.contains(name) && !namesOnlyReads);
    }

    private static boolean holdsClient(Member field) {
        return CLIENT.matcher(field.type().replace("$Builder", "")).matches();
    }

    /** A class whose initialization fails also fails the method's own use of it. */
    private static Object valueOf(Member member, ClassLoader loader) {
        try {
            Field field = ReflectionUtils.findField(Class.forName(member.owner(), false, loader), member.name());
            return field != null && field.trySetAccessible() ? field.get(null) : null;
        } catch (ReflectiveOperationException | LinkageError e) {
            LogFactory.getLog(ReachableCalls.class).warn("Cannot watch the HTTP client of " + member.owner(), e);
            return null;
        }
    }
}
