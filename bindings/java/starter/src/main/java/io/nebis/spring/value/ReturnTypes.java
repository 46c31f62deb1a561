// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.spring.support.Supertypes;
import io.nebis.spring.support.SuspendFunctions;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.core.CollectionFactory;
import org.springframework.core.ResolvableType;

/** What the type of a value allows. */
public final class ReturnTypes {
    /** Types whose work goes on after the method returns. */
    private static final Set<String> DEFERRED = Set.of("org.reactivestreams.Publisher",
            "java.util.concurrent.Flow$Publisher", "java.util.concurrent.Future", "java.util.concurrent.Callable",
            "java.util.concurrent.CompletionStage", "kotlinx.coroutines.flow.Flow", "io.smallrye.mutiny.Uni",
            "io.reactivex.rxjava3.core.SingleSource", "io.reactivex.rxjava3.core.MaybeSource",
            "io.reactivex.rxjava3.core.ObservableSource", "io.reactivex.rxjava3.core.CompletableSource",
            "org.springframework.web.context.request.async.DeferredResult",
            "org.springframework.web.context.request.async.WebAsyncTask",
            "org.springframework.web.servlet.mvc.method.annotation.ResponseBodyEmitter",
            "org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");
    private static final Set<String> NOT_DATA = Set.of("java.io.InputStream", "java.io.Reader", "java.util.Iterator",
            "java.util.stream.BaseStream", "org.springframework.core.io.InputStreamSource",
            "org.springframework.web.servlet.ModelAndView", "org.springframework.web.servlet.View");

    private ReturnTypes() { }

    /** Advice sees the result of a suspend function as a Mono too. */
    public static boolean returnsMono(Method method) {
        return "reactor.core.publisher.Mono".equals(method.getReturnType().getName())
                || SuspendFunctions.isSuspend(method);
    }

    public static boolean isGrpcObserver(Class<?> type) {
        return "io.grpc.stub.StreamObserver".equals(type.getName());
    }

    /** Returns the type of the reply that a unary gRPC method gives to its observer, or null for any other method. */
    static Type grpcReply(Method method) {
        boolean isUnary = method.getReturnType() == void.class && method.getParameterCount() == 2
                && isGrpcObserver(method.getParameterTypes()[1]);
        return isUnary ? ResolvableType.forMethodParameter(method, 1).getGeneric(0).toClass() : null;
    }

    public static boolean isDeferred(Class<?> type) {
        return Supertypes.include(type, DEFERRED);
    }

    public static boolean isStorable(Class<?> type) {
        return !Supertypes.include(type, NOT_DATA) && !Supertypes.include(type, DEFERRED);
    }

    public static Object empty(Class<?> type) {
        if (type == Optional.class) {
            return Optional.empty();
        }
        if (type.isInterface() && type.getName().startsWith("java.util.")) {
            if (Map.class.isAssignableFrom(type)) {
                return CollectionFactory.createMap(type, 0);
            }
            if (Collection.class.isAssignableFrom(type)) {
                return CollectionFactory.createCollection(type, 0);
            }
        }
        return type.isPrimitive() && type != void.class ? Array.get(Array.newInstance(type, 1), 0) : null;
    }
}
