// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rpc;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInvocation;

/** An invocation of a method whose reply may not be its return value. The function gets that value. */
public record ReplyingInvocation(MethodInvocation target, Runnable before, UnaryOperator<Object> reply)
        implements MethodInvocation {
    @Override
    public Object proceed() throws Throwable {
        before.run();
        return reply.apply(target.proceed());
    }

    @Override
    public Method getMethod() {
        return target.getMethod();
    }

    @Override
    public Object[] getArguments() {
        return target.getArguments();
    }

    @Override
    public Object getThis() {
        return target.getThis();
    }

    @Override
    public AccessibleObject getStaticPart() {
        return target.getStaticPart();
    }
}
