// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.grpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.RpcCall;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.web.OpenRequest;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import org.springframework.core.Ordered;

/** Shows a call's metadata to protected methods, and answers for those that a service's own code calls. */
final class MetadataInterceptor implements ServerInterceptor, Ordered {
    private static final Context.Key<RpcRequest> REQUEST = Context.key("nebis-request");

    static {
        RpcRequest.carryIn(REQUEST::get);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata metadata,
                                                       ServerCallHandler<Q, A> next) {
        // The key of a stream would be the same for each of its messages.
        boolean isStream = !call.getMethodDescriptor().getType().clientSendsOneMessage();
        List<Header> headers = metadata.keys().stream()
                .filter(name -> !isStream || !"idempotency-key".equals(name))
                .flatMap(name -> GrpcStatuses.valuesOf(metadata, name).stream().map(value -> new Header(name, value)))
                .toList();
        RpcRequest request = new RpcRequest(new GrpcCall(headers, call.getMethodDescriptor(), Context.current()));
        AnsweringCall<Q, A> answering = new AnsweringCall<>(call, request);
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                Contexts.interceptCall(Context.current().withValue(REQUEST, request), answering, metadata, next)) {
            @Override
            public void onMessage(Q message) {
                handle(() -> super.onMessage(message));
            }

            @Override
            public void onHalfClose() {
                handle(super::onHalfClose);
            }

            private void handle(Runnable event) {
                try {
                    request.run(() -> {
                        event.run();
                        return null;
                    });
                } catch (IdempotentException refusal) {
                    answering.close(Status.fromThrowable(refusal), new Metadata());
                } catch (RuntimeException failure) {
                    if (!answering.isWithheld(Status.fromThrowable(failure))) {
                        throw failure;
                    }
                    answering.close(Status.fromThrowable(failure).withCause(failure), new Metadata());
                }
            }
        };
    }

    /** It is the innermost, so that a catch-all exception handler does not get Nebis's refusals. */
    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    private record GrpcCall(List<Header> headers, MethodDescriptor<?, ?> called, Context context) implements RpcCall {
        @Override
        public boolean isMadeTo(Method method, Class<?> targetClass, EntryPoint entryPoint) {
            return entryPoint instanceof GrpcMethod unary && unary.serves(called);
        }

        @Override
        public boolean isCancelled() {
            return context.isCancelled();
        }
    }

    private static final class AnsweringCall<Q, A> extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
        private final RpcRequest request;

        AnsweringCall(ServerCall<Q, A> call, RpcRequest request) {
            super(call);
            this.request = request;
        }

        boolean isWithheld(Status status) {
            OpenRequest open = OpenRequest.of(request);
            return open != null && open.withholds(GrpcStatuses.httpStatusOf(status));
        }

        @Override
        public void sendMessage(A message) {
            Optional.ofNullable(OpenRequest.of(request)).ifPresent(open -> open.judge(message));
            if (!isWithheld(Status.OK)) {
                super.sendMessage(message);
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            IdempotentException refusal = status.getCode() == Status.Code.UNKNOWN
                    && status.getCause() instanceof IdempotentException own ? own : null;
            if (isWithheld(status)) {
                OpenRequest.of(request).logReplaced(status.getCause());
                refusal = OpenRequest.of(request).answer();
            }
            if (refusal != null) {
                StatusRuntimeException answer = GrpcStatuses.of(refusal, true);
                super.close(answer.getStatus(), answer.getTrailers());
                return;
            }
            Metadata all = new Metadata();
            all.merge(trailers);
            request.responseHeaders().forEach((name, value) -> all.put(GrpcStatuses.textKey(name), value));
            super.close(status, all);
        }
    }
}
