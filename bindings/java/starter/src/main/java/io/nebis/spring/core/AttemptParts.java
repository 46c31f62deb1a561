// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import org.aopalliance.intercept.MethodInvocation;

/**
 * What the attempts of one method share, besides its description.
 *
 * @param crashHooks null outside a crash test
 */
record AttemptParts(TransactionPlan plan, Answers answers, ReplayRules replayRules, SecondCalls secondCalls,
                    WriteWarnings warnings, CrashHooks crashHooks, LateStart lateStart) {
    /** Claims the key again, for a method that an interceptor runs after it has answered the caller. */
    interface LateStart {
        Object run(Invocation invocation, MethodInvocation inner) throws Throwable;
    }
}
