// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** A call of an {@link Idempotent} method, as key generators and response producers see it. */
public interface IdempotentInvocation {
    /** Returns the operation's name. */
    String bizType();

    /** Returns the method of the bean's class. */
    Method method();

    /** Returns the arguments. Do not change them. */
    @Nullable Object[] arguments();

    /** Returns the first value of a header of the message or the current HTTP request, or null. */
    @Nullable String header(String name);
}
