// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.grpc;

import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rpc.ReplyingInvocation;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** A unary gRPC method. Its observer gets nothing until the transaction has ended and the result is recorded. */
public final class GrpcMethod implements EntryPoint {
    private static final int OBSERVER = 1;

    private final String fullName;

    private GrpcMethod(String fullName) {
        this.fullName = fullName;
    }

    /** Takes a method that has a StreamObserver. Throws IllegalArgumentException unless it is unary. */
    public static EntryPoint of(Method method, Class<?> targetClass) {
        MethodDescriptor<?, ?> described = Supertypes.of(targetClass).values().stream()
                .flatMap(GrpcMethod::generatedMethods).filter(one -> isImplementedBy(one, method)).findFirst()
                .orElseThrow(() -> new IllegalArgumentException("it has a StreamObserver, but is no method of a "
                        + "generated gRPC service; annotate the service's own method, or return the message"));
        if (described.getType() != MethodDescriptor.MethodType.UNARY) {
            throw new IllegalArgumentException("a stream has no single reply to replay; annotate a method of another "
                    + "bean that handles one message and returns the result");
        }
        return new GrpcMethod(described.getFullMethodName());
    }

    /** The generator writes the name in camel case, and appends an underscore to a keyword. */
    private static boolean isImplementedBy(MethodDescriptor<?, ?> described, Method method) {
        return List.of(method.getParameterTypes()).contains(StreamObserver.class)
                && Objects.toString(described.getBareMethodName(), "").replace("_", "")
                        .equalsIgnoreCase(method.getName().replace("_", ""));
    }

    boolean serves(MethodDescriptor<?, ?> called) {
        return fullName.equals(called.getFullMethodName());
    }

    @Override
    public boolean ownsKeyHeader() {
        return true;
    }

    @Override
    @SuppressWarnings("unchecked") // the value is the method's own reply, or a stored one of its type
    public Object serve(MethodInvocation call, MethodInterceptor protectedCall) throws Throwable {
        Object[] arguments = call.getArguments();
        StreamObserver<Object> client = (StreamObserver<Object>) arguments[OBSERVER];
        HeldReply held = new HeldReply(client);
        ((ProxyMethodInvocation) call).setArguments(arguments[0], held);
        Object reply;
        try {
            reply = protectedCall.invoke(call);
        } catch (Throwable failure) {
            Throwable reported = held.reportedFailure();
            if (failure == reported || failure instanceof IdempotentException
                    || !held.hasRun() && GrpcStatuses.isStatus(failure)) {
                send(new ReportedFailure(failure), held, client);
                return null;
            }
            if (reported != null) {
                send(new ReportedFailure(reported), held, client); // without Nebis, the client already has it
            }
            throw failure;
        }
        if (reply instanceof LateReply late) {
            late.reply().thenAccept(outcome -> send(outcome, held, client));
            return null;
        }
        send(reply, held, client);
        if (held.failureAfterReply() != null) {
            throw held.failureAfterReply();
        }
        return null;
    }

    @Override
    public MethodInvocation returningReply(MethodInvocation invocation) {
        HeldReply held = heldBy(invocation);
        return new ReplyingInvocation(invocation, held::start, nothing -> held.returned());
    }

    @Override
    public boolean isNoReply(Throwable failure) {
        if (failure instanceof IdempotentException) {
            return false;
        }
        Status.Code code = Status.fromThrowable(failure).getCode();
        return code == Status.Code.CANCELLED
                || code == Status.Code.DEADLINE_EXCEEDED && Context.current().isCancelled();
    }

    @Override
    public Object replyDespite(MethodInvocation call, Throwable failure) {
        return heldBy(call).replyDespite(failure);
    }

    @Override
    public Object replyOf(MethodInvocation call, Object returned, Runnable onOtherThread) {
        return heldBy(call).outcome(onOtherThread);
    }

    private static HeldReply heldBy(MethodInvocation call) {
        return (HeldReply) call.getArguments()[OBSERVER];
    }

    private static void send(Object outcome, HeldReply held, StreamObserver<Object> client) {
        Throwable failure = outcome instanceof ReportedFailure reported ? reported.cause() : null;
        if (failure == null || failure instanceof HeldReply.NoReply && held.isCompleted()) {
            if (failure == null && outcome != null) {
                client.onNext(outcome);
            }
            client.onCompleted();
        } else {
            client.onError(failure instanceof IdempotentException refusal ? GrpcStatuses.of(refusal, held.hasRun())
                    : failure);
        }
    }

    /** A service extends a class, or implements an interface, that is nested in the generated one. */
    private static Stream<MethodDescriptor<?, ?>> generatedMethods(Class<?> type) {
        Class<?> generated = type.getEnclosingClass();
        Method getter = generated == null ? null : ClassUtils.getStaticMethod(generated, "getServiceDescriptor");
        return getter != null && ReflectionUtils.invokeMethod(getter, null) instanceof ServiceDescriptor service
                ? service.getMethods().stream() : Stream.empty();
    }
}
