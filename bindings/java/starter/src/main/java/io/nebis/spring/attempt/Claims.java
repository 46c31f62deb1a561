// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.AsyncCall;
import io.nebis.engine.NativeCall;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.request.ClaimingCalls;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.request.Problems;
import io.nebis.spring.request.VisitorWindows;
import java.util.List;

/** Claims the keys of one method's calls. A call that comes back without an answer may start its attempt. */
public record Claims(IdempotentMethod method, AttemptParts parts, VisitorWindows visitors,
                     List<TransactionStrategy> strategies, boolean hasResolver) {
    /** Throws if a strategy refuses the transaction of the calling thread. */
    public void checkCall() {
        strategies.forEach(strategy -> strategy.beforeCall(method));
    }

    public NativeCall claim(Invocation invocation) {
        checkCall();
        parts.secondCalls().beforeClaim(invocation);
        parts.replayRules().noteArrival(invocation);
        Runnable untrack = trackForResolver(invocation);
        try {
            visitors.prepare(invocation);
            TransactionPlan plan = parts.plan();
            NativeCall call =
                    plan.begin(method.operation(), invocation.built().request().marksWrites(plan.marksWrites()));
            if (parts.crashHooks() != null) {
                parts.crashHooks().began(method, call);
            }
            visitors.claimSessions(call, invocation).join();
            return call;
        } catch (NativeException e) {
            throw e.status() == Status.UNAVAILABLE ? Problems.unavailable(e) : e;
        } finally {
            untrack.run();
        }
    }

    /** Returns at once. Claim the visitor's sessions when the call is ready. */
    public AsyncCall claimLater(Invocation invocation) {
        parts.replayRules().noteArrival(invocation);
        // The subscriptions to one Mono may share their request, to which tracking adds a header.
        synchronized (invocation.built().request()) {
            Runnable untrack = trackForResolver(invocation);
            try {
                visitors.prepare(invocation);
                AsyncCall call = method.operation().beginAsync(invocation.built().request());
                call.claimed().thenRun(untrack);
                return call;
            } catch (NativeException e) {
                untrack.run();
                throw e.status() == Status.UNAVAILABLE ? Problems.unavailable(e) : e;
            }
        }
    }

    private Runnable trackForResolver(Invocation invocation) {
        return hasResolver ? ClaimingCalls.track(invocation) : () -> { };
    }
}
