// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rpc;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;

/**
 * How a transport calls one protected method, and takes its result. It decides nothing about records. The transport
 * supplies a call's headers and sender as an {@link RpcRequest}.
 */
public interface EntryPoint {
    /** For a method that no transport calls directly. */
    EntryPoint NONE = new EntryPoint() { };

    /** A failure that the method has sent in place of its reply. It has not thrown, so its transaction commits. */
    record ReportedFailure(Throwable cause) { }

    /** Returns whether the transport's clients retry by themselves, so that a duplicate should wait for the value. */
    default boolean isRemote() {
        return this != NONE;
    }

    /** Returns whether an Idempotency-Key header is meant for this method, and was not just passed along. */
    default boolean ownsKeyHeader() {
        return false;
    }

    /** Makes the protected call, and hands its value or exception to the transport. */
    default Object serve(MethodInvocation call, MethodInterceptor protectedCall) throws Throwable {
        return protectedCall.invoke(call);
    }

    /** Returns an invocation of the method itself whose value is the reply, a failure or a {@link LateReply}. */
    default MethodInvocation returningReply(MethodInvocation method) {
        return method;
    }

    /** Returns whether a failure says only that the call has ended without a reply, as when it is cancelled. */
    default boolean isNoReply(Throwable failure) {
        return false;
    }

    /** Returns whether a listener has returned, and has neither acknowledged its message nor given it back. */
    default boolean isUnanswered(MethodInvocation call) {
        return false;
    }

    /** Returns the reply that stands although the method or its advice has thrown since, or null. */
    default Object replyDespite(MethodInvocation call, Throwable failure) {
        return null;
    }

    /**
     * Returns the reply, the reported failure or a {@link LateReply}, once the method's advice has ended.
     *
     * @param onOtherThread runs if the reply comes from another thread
     */
    default Object replyOf(MethodInvocation call, Object returned, Runnable onOtherThread) {
        return returned;
    }
}
