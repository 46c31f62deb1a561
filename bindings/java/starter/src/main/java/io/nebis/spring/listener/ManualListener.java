// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import io.nebis.spring.json.Supertypes;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.ReplyingInvocation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.ClassUtils;

/**
 * A method that can give its message back without throwing: with a nack, or with a status such as RECONSUME_LATER.
 * That is a failure for its record. The broker still gets the nack, and the method's transaction still commits.
 */
public final class ManualListener implements EntryPoint {
    private static final Set<String> ACKNOWLEDGERS = Set.of("com.rabbitmq.client.Channel",
            "org.springframework.kafka.support.Acknowledgment", "jakarta.jms.Session",
            "org.springframework.pulsar.listener.Acknowledgement", "org.apache.pulsar.client.api.Consumer",
            "io.awspring.cloud.sqs.listener.Visibility");
    private static final Set<String> NACKS = Set.of("basicNack", "basicReject", "basicRecover", "nack", "recover",
            "rollback", "negativeAcknowledge", "reconsumeLater", "reconsumeLaterAsync");
    /** With zero seconds, they return an SQS message to its queue. */
    private static final Set<String> VISIBILITY_CHANGES = Set.of("changeTo", "changeToAsync");
    private static final List<String> HEADERS = List.of("amqp_channel", "kafka_acknowledgment");
    private static final String MESSAGE = "org.springframework.messaging.Message";
    private static final String MESSAGE_HEADERS = "org.springframework.messaging.MessageHeaders";
    private static final Set<String> HEADER_CARRIERS = Set.of(MESSAGE, MESSAGE_HEADERS, "java.util.Map");
    private static final String WATCH = ManualListener.class.getName();

    private final Class<?>[] types;

    private ManualListener(Method method) {
        types = method.getParameterTypes();
    }

    /** Returns null unless the method can give a message back. Only a listener's headers are examined. */
    public static EntryPoint of(Method method, boolean isListener) {
        boolean canNack = Arrays.stream(method.getParameterTypes())
                .anyMatch(type -> isAcknowledger(type) || isListener && HEADER_CARRIERS.contains(type.getName()));
        return canNack || ListenerResults.acknowledgment(method.getReturnType()) != null ? new ManualListener(method)
                : null;
    }

    @Override
    public boolean isRemote() {
        return false;
    }

    /** The container gets what the method has returned, because an exception would settle the message again. */
    @Override
    public Object serve(MethodInvocation call, MethodInterceptor protectedCall) throws Throwable {
        Watch watch = new Watch();
        Object[] arguments = call.getArguments().clone();
        Arrays.setAll(arguments, i -> watch.argument(types[i], arguments[i]));
        ((ProxyMethodInvocation) call).setArguments(arguments);
        ((ProxyMethodInvocation) call).setUserAttribute(WATCH, watch);
        try {
            Object value = protectedCall.invoke(call);
            return watch.nack == null ? value : watch.returned;
        } catch (Nack failure) {
            if (failure != watch.nack) {
                throw failure; // it is from the record, and nobody has settled this delivery
            }
            return watch.returned;
        } finally {
            if (watch.nack != null) {
                SkippedListener.cancel();
            }
        }
    }

    @Override
    public MethodInvocation returningReply(MethodInvocation method) {
        return new ReplyingInvocation(method, () -> { }, watchOf(method)::outcomeOf);
    }

    /** An aspect may have caught the method's exception, and given the message back. */
    @Override
    public Object replyOf(MethodInvocation call, Object returned, Runnable onOtherThread) {
        return watchOf(call).outcomeOf(returned);
    }

    /** A resumed request has no message. */
    private static Watch watchOf(MethodInvocation call) {
        return ((ProxyMethodInvocation) call).getUserAttribute(WATCH) instanceof Watch watch ? watch : new Watch();
    }

    private static boolean isAcknowledger(Class<?> type) {
        return type.isInterface() && Supertypes.include(type, ACKNOWLEDGERS);
    }

    /** What one call has done with its message. */
    private static final class Watch {
        private volatile Nack nack;
        private volatile Object returned;

        Object argument(Class<?> declared, Object value) {
            if (value == null) {
                return null;
            }
            if (isAcknowledger(declared)) {
                return acknowledger(value);
            }
            boolean hasHeaders = HEADER_CARRIERS.contains(declared.getName())
                    && Supertypes.include(value.getClass(), Set.of(MESSAGE, MESSAGE_HEADERS));
            return hasHeaders ? WatchedHeaders.replaceIn(value, this) : value;
        }

        Object acknowledger(Object target) {
            ClassLoader loader = target.getClass().getClassLoader();
            return Proxy.newProxyInstance(loader, ClassUtils.getAllInterfacesForClass(target.getClass(), loader),
                    new Acknowledger(target, this));
        }

        Object outcomeOf(Object value) {
            if (nack == null && ListenerResults.asksForRedelivery(value)) {
                nack = new Nack(true);
            }
            if (nack == null) {
                return value;
            }
            returned = returned == null ? value : returned;
            return new ReportedFailure(nack);
        }
    }

    private record Acknowledger(Object target, Watch watch) implements InvocationHandler {
        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            Object last = arguments == null ? null : arguments[arguments.length - 1];
            if ("equals".equals(method.getName()) && last != null && Proxy.isProxyClass(last.getClass())
                    && Proxy.getInvocationHandler(last) instanceof Acknowledger other) {
                return target.equals(other.target);
            }
            boolean isNack = NACKS.contains(method.getName())
                    || VISIBILITY_CHANGES.contains(method.getName()) && Objects.equals(last, 0);
            if (isNack && watch.nack == null) {
                watch.nack = new Nack(!Boolean.FALSE.equals(last));
            }
            return AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
        }
    }

    /** A copy that keeps the id and the timestamp. It is loaded only if the application has spring-messaging. */
    private static final class WatchedHeaders extends MessageHeaders {
        private static final long serialVersionUID = 1L;

        WatchedHeaders(MessageHeaders original, List<String> acknowledgers, Watch watch) {
            super(null, ID_VALUE_NONE, -1L);
            getRawHeaders().putAll(original);
            acknowledgers.forEach(name -> getRawHeaders().put(name, watch.acknowledger(original.get(name))));
        }

        static Object replaceIn(Object value, Watch watch) {
            MessageHeaders original = value instanceof Message<?> whole ? whole.getHeaders() : (MessageHeaders) value;
            List<String> acknowledgers = HEADERS.stream().filter(name -> original.get(name) != null
                    && Supertypes.include(original.get(name).getClass(), ACKNOWLEDGERS)).toList();
            if (acknowledgers.isEmpty()) {
                return value;
            }
            MessageHeaders copy = new WatchedHeaders(original, acknowledgers, watch);
            return value instanceof Message<?> whole ? new GenericMessage<>(whole.getPayload(), copy) : copy;
        }
    }
}
