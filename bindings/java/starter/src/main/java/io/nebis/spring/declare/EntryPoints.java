// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.dubbo.DubboMethod;
import io.nebis.spring.grpc.GrpcMethod;
import io.nebis.spring.listener.delivery.ManualListener;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.value.ReturnTypes;
import java.util.Arrays;
import org.springframework.util.ClassUtils;

/** Finds a method's transport by the names of its types, so that no missing library is loaded. */
final class EntryPoints {
    private static final boolean HAS_DUBBO = ClassUtils.isPresent("org.apache.dubbo.rpc.RpcContextAttachment",
            EntryPoints.class.getClassLoader());

    private EntryPoints() { }

    /** Throws IllegalArgumentException for a method that its transport calls in a way that cannot be protected. */
    static EntryPoint of(DeclaredMethod method) {
        if (Arrays.stream(method.method().getParameterTypes()).anyMatch(ReturnTypes::isGrpcObserver)) {
            EntryPoint unary = GrpcMethod.of(method.method(), method.targetClass());
            if (method.isStep()) {
                throw new IllegalArgumentException("a step must return its value; remove its StreamObserver");
            }
            return unary;
        }
        EntryPoint manual = method.isStep() || ReturnTypes.returnsMono(method.method()) ? null : ManualListener.of(
                method.method(), method.targetClass(),
                method.kind() == MethodKind.LISTENER || EntryPointChecks.isStreamConsumer(method));
        if (manual != null) {
            return manual;
        }
        boolean isDubboService = method.hasAnnotation("org.apache.dubbo.config.annotation.DubboService")
                || method.hasAnnotation("org.apache.dubbo.config.annotation.Service");
        // XML, a @Bean method or code can export any bean.
        boolean mayBeExported = HAS_DUBBO && method.kind() == MethodKind.SERVICE;
        return (isDubboService || mayBeExported) && !method.isStep() ? new DubboMethod(method.method(), isDubboService)
                : EntryPoint.NONE;
    }
}
