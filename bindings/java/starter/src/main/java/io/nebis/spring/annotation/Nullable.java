// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a value that may be null. To get warnings, add it to your IDE's list of nullable annotations.
 *
 * <p>Kotlin ignores it. Kotlin enforces JSpecify's annotation, and Spring's with {@code -Xjsr305=strict}, so those
 * would stop existing programs from compiling. It has its own package so that it is not ambiguous with them under
 * {@code import io.nebis.spring.*}.
 */
@Documented
@Retention(RetentionPolicy.CLASS)
@Target(ElementType.TYPE_USE)
public @interface Nullable { }
