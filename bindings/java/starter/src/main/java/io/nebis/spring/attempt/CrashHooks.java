// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.NativeCall;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.watch.effects.ConnectionProbe;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;

/** What the two advices tell a crash test. Advice of its own would change how responses are stored. */
public interface CrashHooks extends ConnectionProbe {
    /** Runs the outer advice for a call of a protected method. */
    Object aroundCall(MethodInvocation invocation, MethodInterceptor outerAdvice) throws Throwable;

    /** That call has claimed its key, or has its answer. */
    void began(IdempotentMethod method, NativeCall call);

    /** The call has claimed a second record, which ends with it. It may be on another thread. */
    void claimedAlso(NativeCall call, NativeCall second);

    /** Returns what runs the method itself, inside its transaction. */
    MethodInvocation aroundMethod(MethodInvocation invocation);
}
