// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares that a bean's method does only harmless work, such as a log row, a notice or a request for a quote. Each
 * call is wrapped in {@link IdempotentContext#withoutEffect}, so a retry may run although it has happened, and repeats
 * it. The method may be {@code @Async}, or return a Mono. On a type, it applies to all methods.
 *
 * <p>As with {@code @Transactional}, a call on {@code this} does not get it.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface WithoutEffect { }
