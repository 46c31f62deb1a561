// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rpc.ReplyingInvocation;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.web.CurrentRequest;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.dubbo.rpc.AsyncContext;
import org.apache.dubbo.rpc.AsyncContextImpl;
import org.apache.dubbo.rpc.AsyncRpcResult;
import org.apache.dubbo.rpc.Result;
import org.apache.dubbo.rpc.RpcContext;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.util.ClassUtils;

/**
 * A method that Dubbo may call, however its bean is exported. After {@code RpcContext.startAsync()}, its reply is not
 * its return value.
 */
public final class DubboMethod implements EntryPoint {
    private static final String LATE_REPLY = DubboMethod.class.getName();

    private final Method method;
    private final boolean isDeclaredService;

    /** {@code isDeclaredService} says that the method's class has Dubbo's annotation. */
    public DubboMethod(Method method, boolean isDeclaredService) {
        this.method = method;
        this.isDeclaredService = isDeclaredService;
    }

    @Override
    public boolean isRemote() {
        return isDeclaredService;
    }

    /** Holds a late reply back until it is recorded, because only then is it known whether its request stays open. */
    static void awaitRecord(RpcRequest request, Result result) {
        if (request.notes().remove(request) instanceof LateReply recorded && result instanceof AsyncRpcResult later) {
            later.setResponseFuture(later.getResponseFuture().thenCombine(recorded.reply(), (response, _) -> response));
        }
    }

    /** Dubbo takes a late reply from its own context, and ignores the return value. */
    @Override
    public Object serve(MethodInvocation call, MethodInterceptor protectedCall) throws Throwable {
        Object value = protectedCall.invoke(call);
        if (!(value instanceof LateReply recorded)) {
            return value;
        }
        if (CurrentRequest.get() instanceof RpcRequest request) {
            request.notes().put(request, recorded);
        }
        Class<?> type = method.getReturnType();
        return type.isPrimitive() && type != void.class ? Array.get(Array.newInstance(type, 1), 0) : null;
    }

    @Override
    public MethodInvocation returningReply(MethodInvocation invocation) {
        AsyncContext callers = RpcContext.getServerAttachment().getAsyncContext();
        return new ReplyingInvocation(invocation, () -> { }, value -> {
            AsyncContext started = callers == null ? RpcContext.getServerAttachment().getAsyncContext() : null;
            if (!(started instanceof AsyncContextImpl own) || own.getInternalFuture() == null || isResult(value)) {
                return value;
            }
            LateReply late = new LateReply(own.getInternalFuture()
                    .handle((written, failure) -> failure == null ? checked(written) : new ReportedFailure(failure)));
            ((ProxyMethodInvocation) invocation).setUserAttribute(LATE_REPLY, late);
            return late.reply().getNow(late);
        });
    }

    @Override
    public Object replyOf(MethodInvocation call, Object returned, Runnable onOtherThread) {
        if (!(((ProxyMethodInvocation) call).getUserAttribute(LATE_REPLY) instanceof LateReply late)) {
            return returned;
        }
        onOtherThread.run();
        return late.reply().getNow(late);
    }

    /** Dubbo prefers a returned future to its context. A bean below the service may return a value of its own. */
    private boolean isResult(Object value) {
        boolean isService = isDeclaredService
                || CurrentRequest.get() instanceof RpcRequest request && request.isAnsweredBy(method);
        return value instanceof CompletableFuture || value != null && !isService;
    }

    private Object checked(Object written) {
        return written == null || ClassUtils.isAssignableValue(method.getReturnType(), written) ? written
                : new ReportedFailure(new OutcomeUnknownException(method.getName() + " has called startAsync(), but "
                        + "the reply is not of its return type, so it cannot be replayed. Move @Idempotent to the "
                        + "service's own method."));
    }
}
