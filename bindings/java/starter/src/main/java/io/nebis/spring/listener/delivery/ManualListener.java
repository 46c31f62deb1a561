// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.rpc.ReplyingInvocation;
import io.nebis.spring.support.Accessors;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.support.Transactions;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.ClassUtils;

/**
 * A method that can give its message back without throwing: with a nack, a seek, or a status such as RECONSUME_LATER.
 * That is a failure for its record. The broker still gets the nack, and the method's transaction still commits.
 * A method that gives no answer may have failed, or may acknowledge later, so Nebis does not acknowledge for it.
 */
public final class ManualListener implements EntryPoint {
    private static final String KAFKA_CONSUMER = "org.apache.kafka.clients.consumer.Consumer";
    /** A listener gets one of these only in manual mode. */
    private static final Set<String> ACKNOWLEDGMENTS = Set.of("org.springframework.kafka.support.Acknowledgment",
            "org.springframework.pulsar.listener.Acknowledgement",
            "io.awspring.cloud.sqs.listener.acknowledgement.Acknowledgement");
    private static final Set<String> ACKNOWLEDGERS = Stream.concat(ACKNOWLEDGMENTS.stream(), Stream.of(KAFKA_CONSUMER,
            "com.rabbitmq.client.Channel", "jakarta.jms.Session", "org.apache.pulsar.client.api.Consumer",
            "io.awspring.cloud.sqs.listener.Visibility")).collect(Collectors.toUnmodifiableSet());
    private static final Pattern ACKS = Pattern.compile("acknowledge.*|basicAck|commitSync|commitAsync");
    private static final Set<String> SEEKERS = Set.of("org.springframework.kafka.listener.ConsumerSeekAware");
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
    /** Null unless a container calls the method itself. */
    private final Class<?> listenerClass;

    private ManualListener(Method method, boolean isListener) {
        types = method.getParameterTypes();
        listenerClass = isListener ? method.getDeclaringClass() : null;
    }

    /** Returns null unless the method can give a message back. Only a listener's headers are examined. */
    public static EntryPoint of(Method method, Class<?> targetClass, boolean isListener) {
        boolean canNack = isListener && Supertypes.include(targetClass, SEEKERS)
                || Arrays.stream(method.getParameterTypes()).anyMatch(type -> isAcknowledger(type)
                        || isListener && HEADER_CARRIERS.contains(type.getName()));
        return canNack || ListenerResults.acknowledgment(method.getReturnType()) != null
                ? new ManualListener(method, isListener) : null;
    }

    /** Returns the refusal for a duplicate of a message that its listener has left {@link #isUnanswered}. */
    public static IdempotentException unanswered() {
        return new IdempotentException(Nack.PROBLEM, "the listener has run for this message, but had not acknowledged "
                + "it when it returned. If its work is done, discard the message. Otherwise purge its record, and "
                + "resend it", 0, null, null);
    }

    @Override
    public boolean isRemote() {
        return false;
    }

    /** The container gets what the method has returned, because an exception would settle the message again. */
    @Override
    public Object serve(MethodInvocation call, MethodInterceptor protectedCall) throws Throwable {
        Watch watch = new Watch(listenerClass);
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

    @Override
    public boolean isUnanswered(MethodInvocation call) {
        Watch watch = watchOf(call);
        return watch.hasReturned && watch.needsAnswer && !watch.isAnswered && watch.nack == null;
    }

    /** A resumed request has no message. */
    private static Watch watchOf(MethodInvocation call) {
        return ((ProxyMethodInvocation) call).getUserAttribute(WATCH) instanceof Watch watch ? watch : new Watch(null);
    }

    private static boolean isAcknowledger(Class<?> type) {
        return type.isInterface() && Supertypes.include(type, ACKNOWLEDGERS);
    }

    /** What one call has done with its message. */
    private static final class Watch {
        private final Class<?> listenerClass;
        private final Delivery delivery = Delivery.CURRENT.get();
        private volatile Nack nack;
        private volatile Object returned;
        private volatile boolean needsAnswer;
        private volatile boolean isAnswered;
        private volatile boolean hasReturned;

        Watch(Class<?> listenerClass) {
            this.listenerClass = listenerClass;
        }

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
            needsAnswer |= listenerClass != null && (Supertypes.include(target.getClass(), ACKNOWLEDGMENTS)
                    || delivery != null && delivery.needsAnswerOnChannel());
            ClassLoader loader = target.getClass().getClassLoader();
            return Proxy.newProxyInstance(loader, ClassUtils.getAllInterfacesForClass(target.getClass(), loader),
                    new Acknowledger(target, this));
        }

        Object outcomeOf(Object value) {
            boolean isRewound = delivery != null && delivery.isRewound();
            if (nack == null && (isRewound || ListenerResults.asksForRedelivery(value))) {
                nack = new Nack(true);
            }
            // The container answers for a future, and a listener may answer in a callback of its commit.
            if (needsAnswer && (value instanceof CompletionStage || Transactions.hasCallbackOf(listenerClass))) {
                isAnswered = true;
            }
            hasReturned = true;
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
            if ("seek".equals(method.getName()) && KAFKA_CONSUMER.equals(method.getDeclaringClass().getName())) {
                isNack = watch.delivery == null; // the offsets of a batch are not known
                if (!isNack) {
                    watch.delivery.sought(arguments[0].toString(),
                            (Long) (last instanceof Long ? last : Accessors.call(last, "offset")));
                }
            }
            if (ACKS.matcher(method.getName()).matches()) {
                watch.isAnswered = true;
            }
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
