// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.engine.NativeRules;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.web.OpenRequest;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import org.apache.dubbo.common.constants.CommonConstants;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.rpc.AsyncRpcResult;
import org.apache.dubbo.rpc.Filter;
import org.apache.dubbo.rpc.Invocation;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.Result;
import org.apache.dubbo.rpc.RpcException;

/**
 * Shows a call's attachments to protected methods, and tells the consumer of a refusal. It runs inside Dubbo's own
 * filters, one of which would turn Nebis's exceptions into a stack trace.
 */
@Activate(group = CommonConstants.PROVIDER, order = DubboFilter.ORDER)
public final class DubboFilter implements Filter {
    static final int ORDER = Integer.MAX_VALUE - 100;

    @Override
    public Result invoke(Invoker<?> invoker, Invocation invocation) {
        DubboCall call = new DubboCall(invoker, invocation);
        IdempotentException broadcast =
                BroadcastMark.isOn(invoker, invocation) ? BroadcastCheck.refusalOf(invoker, call.calledMethod()) : null;
        if (broadcast != null) {
            return AsyncRpcResult.newDefaultAsyncResult(new RuntimeException(describe(broadcast)), invocation);
        }
        RpcRequest request = new RpcRequest(call);
        Result result = request.run(() -> invoker.invoke(invocation));
        // A consumer retries after this kind of exception, which is safe only if all of the call's work is protected.
        if (result.getException() instanceof IdempotentException refusal && request.isProtected()
                && NativeRules.redeliveryFor(refusal.getProblem()) == NativeRules.Redelivery.WAIT) {
            throw new RpcException(RpcException.UNKNOWN_EXCEPTION, describe(refusal));
        }
        DubboMethod.awaitRecord(request, result);
        return result.whenCompleteWithContext((response, failure) -> {
            if (response != null) {
                request.responseHeaders().forEach(response::setAttachment);
                Optional.ofNullable(request.keyDigest())
                        .ifPresent(digest -> response.setAttachment(ReusedKeys.KEY_DIGEST, digest));
                withholdRefusal(response, OpenRequest.of(request));
                explainRefusal(response, call);
            }
        });
    }

    /** Dubbo has no statuses, so any exception of the application says that the call has failed. */
    private static void withholdRefusal(Result response, OpenRequest open) {
        if (open == null || response.getException() == open.answer()) {
            return;
        }
        open.judge(response.getValue());
        if (open.withholds(response.hasException() ? 500 : 200)) {
            open.logReplaced(response.getException());
            response.setValue(null);
            response.setException(open.answer());
        }
    }

    private static void explainRefusal(Result response, DubboCall call) {
        if (response.getException() instanceof IdempotentException refusal) {
            Method called = call.calledMethod();
            if (called == null || !List.of(called.getExceptionTypes()).contains(refusal.getClass())) {
                response.setException(new RuntimeException(describe(refusal))); // every consumer has this class
            }
        }
    }

    private static String describe(IdempotentException refusal) {
        return "urn:nebis:problem:" + refusal.getProblem() + " " + refusal.getMessage();
    }
}
