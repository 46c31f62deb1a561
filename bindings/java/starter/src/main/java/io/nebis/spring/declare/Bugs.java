// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.support.Supertypes;
import io.nebis.spring.web.ExceptionHandlers;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Tells a bug from a business answer. An exception of the JDK, of Spring or of a persistence library is a bug, unless
 * it has a 4xx status or an {@code @ExceptionHandler} names it.
 */
public final class Bugs {
    private static final Pattern LIBRARIES = Pattern.compile("(java|javax|jdk|sun|kotlin|org\\.springframework"
            + "|jakarta\\.(persistence|transaction)|org\\.(hibernate|eclipse\\.persistence|apache\\.ibatis|mybatis|jooq"
            + "|jdbi)|com\\.(baomidou|querydsl))\\..*");
    /** Spring Security's filter answers them with 401 or 403. */
    private static final Set<String> DENIALS = Set.of("org.springframework.security.access.AccessDeniedException",
            "org.springframework.security.core.AuthenticationException");
    private static final boolean HAS_WEB =
            ClassUtils.isPresent("org.springframework.web.ErrorResponse", Bugs.class.getClassLoader());

    private final Supplier<Predicate<Throwable>> isNamedByHandler;

    Bugs(DeclaredMethod method, BeanFactory beans) {
        isNamedByHandler = SingletonSupplier.of(() -> ExceptionHandlers.named((ListableBeanFactory) beans,
                method.kind() == MethodKind.CONTROLLER ? method.targetClass() : null));
    }

    public boolean include(Throwable failure) {
        if (failure instanceof UndeclaredThrowableException wrapper && wrapper.getCause() != null) {
            return include(wrapper.getCause()); // a proxy has wrapped a checked exception, as Kotlin throws them
        }
        if (!LIBRARIES.matcher(failure.getClass().getName()).matches()
                || Supertypes.include(failure.getClass(), DENIALS)) {
            return false;
        }
        return !HAS_WEB || !ExceptionHandlers.hasClientStatus(failure) && !isNamedByHandler.get().test(failure);
    }
}
