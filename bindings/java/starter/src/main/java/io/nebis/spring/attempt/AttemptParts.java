// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.spring.replay.Answers;
import io.nebis.spring.replay.ReplayRules;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.request.SecondCalls;
import org.aopalliance.intercept.MethodInvocation;

/**
 * What the attempts of one method share, besides its description.
 *
 * @param crashHooks null outside a crash test
 */
public record AttemptParts(TransactionPlan plan, Answers answers, ReplayRules replayRules, SecondCalls secondCalls,
                           WriteWarnings warnings, CrashHooks crashHooks, LateStart lateStart) {
    /** Claims the key again, for a method that an interceptor runs after it has answered the caller. */
    public interface LateStart {
        Object run(Invocation invocation, MethodInvocation inner) throws Throwable;
    }
}
