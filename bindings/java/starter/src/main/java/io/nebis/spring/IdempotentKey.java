// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Makes a parameter of an {@link Idempotent} method a part of the key. Several parts are joined in their order. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface IdempotentKey {
    /**
     * For an object or map, the property to use, such as "order.id"; empty uses all of it. For a simple value such as
     * a Long, this is only a label.
     */
    String value() default "";
}
