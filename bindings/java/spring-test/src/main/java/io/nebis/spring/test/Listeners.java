// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.util.ReflectionUtils;

/** Finds the listeners whose return acknowledges a message. A test calls them directly, without a container. */
final class Listeners {
    private static final Set<String> MANUAL_ACKNOWLEDGMENTS = Set.of("com.rabbitmq.client.Channel",
            "org.springframework.kafka.support.Acknowledgment", "org.apache.kafka.clients.consumer.Consumer",
            "jakarta.jms.Session", "org.springframework.pulsar.listener.Acknowledgement",
            "io.awspring.cloud.sqs.listener.acknowledgement.Acknowledgement");

    private Listeners() { }

    /** Looks at a protected method, and at the methods that call it on this thread. */
    static boolean acknowledgeOnReturn(Method called) {
        return acknowledgesOnReturn(called) || StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.flatMap(Listeners::methodsOf).anyMatch(Listeners::acknowledgesOnReturn));
    }

    private static boolean acknowledgesOnReturn(Method method) {
        return method.getReturnType() == void.class && MethodKind.of(method) == MethodKind.LISTENER
                && Arrays.stream(method.getParameterTypes())
                        .noneMatch(type -> Supertypes.include(type, MANUAL_ACKNOWLEDGMENTS));
    }

    private static Stream<Method> methodsOf(StackWalker.StackFrame frame) {
        if (frame.getClassName().matches("(java|jakarta|jdk|org\\.springframework|org\\.apache)\\..*")) {
            return Stream.empty();
        }
        return Stream.ofNullable(ReflectionUtils.findMethod(frame.getDeclaringClass(), frame.getMethodName(),
                frame.getMethodType().parameterArray()));
    }
}
