// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.value.ValueCodec;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;

/** Names the methods that cannot be protected, so that none runs unprotected in silence. */
public final class StartupChecks {
    private static final Log LOG = LogFactory.getLog(StartupChecks.class);

    private StartupChecks() { }

    /** Returns the {@code @Idempotent} methods of a bean's class, and refuses those that a proxy cannot protect. */
    public static List<Method> protectedMethods(Class<?> type, Consumer<IdempotentException> refusals) {
        List<Method> methods = new ArrayList<>();
        if (Proxy.isProxyClass(type) || !AnnotationUtils.isCandidateClass(type, Idempotent.class)) {
            return methods;
        }
        Set<String> unnamed = new HashSet<>();
        for (Method method : declaredMethods(type)) {
            Idempotent annotation = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
            if (annotation == null) {
                continue;
            }
            String fault = fault(method, type);
            if (fault == null && annotation.bizType().isEmpty() && !unnamed.add(method.getName())) {
                fault = "its overloads would share their records; give each its own bizType";
            }
            if (fault == null) {
                methods.add(method);
            } else {
                refusals.accept(refusal(method, fault, null));
            }
        }
        return methods;
    }

    public static void checkInterceptable(Method method, Class<?> type) {
        String fault = fault(method, type);
        if (fault != null) {
            throw refusal(method, fault, null);
        }
    }

    /** Refuses a method whose value cannot be replayed. */
    public static void checkStorable(Method method, Class<?> targetClass) {
        Class<?> stored = ValueCodec.storedClass(method, targetClass);
        if (!ReturnTypes.isStorable(stored)) {
            throw new IllegalArgumentException("a " + stored.getSimpleName() + " cannot be stored for duplicates; "
                    + "return data such as byte[] or a view's name, or set max-response-bytes=0 or the mode mark");
        }
    }

    public static IdempotentException refusal(Method method, String reason, Throwable cause) {
        return new IdempotentException("misconfigured",
                "@Idempotent cannot protect " + describe(method) + ": " + reason, 0, null, cause);
    }

    public static String describe(Method method) {
        return method.getDeclaringClass().getName() + "." + method.getName() + "()";
    }

    /** A class that refers to a missing optional library has no methods that Spring could call either. */
    private static Method[] declaredMethods(Class<?> type) {
        try {
            return ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS);
        } catch (IllegalStateException | LinkageError e) {
            LOG.debug("Cannot read the methods of " + type.getName(), e);
            return new Method[0];
        }
    }

    private static String fault(Method method, Class<?> type) {
        int modifiers = method.getModifiers();
        int forbidden = modifiers & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL);
        if (forbidden != 0) {
            return "a proxy cannot intercept a " + Modifier.toString(forbidden) + " method; remove that modifier";
        }
        if (!Modifier.isPublic(modifiers) && !Modifier.isProtected(modifiers)
                && !method.getDeclaringClass().getPackageName().equals(type.getPackageName())) {
            return "a proxy cannot intercept a package-private method of another package; make it public";
        }
        if (AnnotatedElementUtils.hasAnnotation(method, Bean.class)
                && "java.util.function".equals(method.getReturnType().getPackageName())) {
            return "a @Bean method only creates the function; write a class that implements it, and annotate its "
                    + "accept or apply method";
        }
        Class<?> stored = ValueCodec.storedClass(method, type);
        if (ReturnTypes.isDeferred(stored)) {
            return "its work goes on after it returns (" + stored.getSimpleName() + "), and only Mono, "
                    + "CompletableFuture and CompletionStage are followed to their end; return one of those or the "
                    + "value itself";
        }
        boolean isListener = MethodKind.of(method, type) == MethodKind.LISTENER;
        if (SuspendFunctions.isSuspend(method)) {
            return !isListener ? SuspendChecks.fault(method) : "a suspend listener cannot hold back a message that is "
                    + "still in progress; remove suspend, and use runBlocking";
        }
        if (isListener && ReturnTypes.returnsMono(method)) {
            return "a listener's Mono cannot hold back a message that is still in progress; call block() on it";
        }
        return null;
    }
}
