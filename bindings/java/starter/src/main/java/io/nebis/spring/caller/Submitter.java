// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.engine.Sender;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.support.Jobs;
import io.nebis.spring.web.InboundRequest;
import java.util.function.Supplier;

/** Who has passed a task to an executor. It is a copy, because the task may outlive the request. */
final class Submitter {
    private static final ScopedValue<Submitter> CURRENT = ScopedValue.newInstance();

    /** Only to be compared. */
    private final InboundRequest request;
    private final Sender sender;
    private final boolean isServiceCall;
    private final boolean isJob;
    /** Null if the caller could not be found. */
    private final Callers.Found found;
    /** Null unless the caller could not be found, or has no stable name. */
    private final RuntimeException failure;

    /** Describes whom this thread works for. */
    Submitter(Callers callers) {
        InboundRequest own = RpcRequest.ofCaller();
        Submitter outer = of(own);
        boolean inherits = outer != null && own == InboundRequest.NONE;
        request = inherits ? outer.request : own;
        isServiceCall = inherits ? outer.isServiceCall : own.isServiceCall();
        Sender ofRequest = null;
        Callers.Found caller;
        RuntimeException thrown = null;
        try {
            ofRequest = inherits ? outer.sender : own.sender();
            caller = find(callers, outer, false);
        } catch (RuntimeException e) {
            thrown = e;
            caller = orNull(() -> find(callers, outer, true));
        }
        sender = ofRequest;
        found = caller;
        failure = thrown;
        isJob = sender == null && isJob(outer);
    }

    /**
     * Returns null unless this thread runs a task for its submitter. A task that serves a request of its own or runs a
     * listener's container does not, even if a request has started it.
     */
    static Submitter of(InboundRequest own) {
        Submitter current = CURRENT.isBound() ? CURRENT.get() : null;
        boolean applies = current != null && (own == InboundRequest.NONE || own.equals(current.request));
        return applies && !Jobs.isRunning() ? current : null;
    }

    /** Returns whether this thread may have no caller. {@code submitter} may be null. */
    static boolean isJob(Submitter submitter) {
        return RecordedCaller.current() != null || ReactiveCaller.current() == ReactiveCaller.JOB
                || (submitter != null ? submitter.isJob : Jobs.isRunning());
    }

    private static Callers.Found find(Callers callers, Submitter outer, boolean acceptsText) {
        return outer == null ? callers.find(acceptsText)
                : outer.complete(outer.findOnThread(callers, acceptsText), acceptsText);
    }

    private static Callers.Found orNull(Supplier<Callers.Found> search) {
        try {
            return search.get();
        } catch (RuntimeException alreadyNoted) {
            return null;
        }
    }

    /** Returns null if there is no request. */
    Sender sender() {
        return sender;
    }

    boolean isServiceCall() {
        return isServiceCall;
    }

    /** Returns the caller that the task's thread has itself. A resolver may throw on a thread without a request. */
    Callers.Found findOnThread(Callers callers, boolean acceptsText) {
        try {
            return callers.find(acceptsText);
        } catch (RuntimeException e) {
            if (found == null || sender == null && Caller.NOBODY.equals(found.recognized())) {
                throw e;
            }
            return Callers.Found.NOBODY;
        }
    }

    /** Adds the user or tenant that the task's thread lacks. Throws what the submitter's own call would have thrown. */
    Callers.Found complete(Callers.Found own, boolean acceptsText) {
        if (failure == null || found != null && acceptsText) {
            return own.or(found);
        }
        if (isJob || (acceptsText ? own.recognized().tenant() : own.recognized().principal()) != null) {
            return own;
        }
        throw new IllegalStateException("Cannot find the caller who has submitted this task", failure);
    }

    void run(Runnable task) {
        ScopedValue.where(CURRENT, this).run(task);
    }
}
