// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;

/** What calls a protected method. */
public enum MethodKind {
    CONTROLLER,
    LISTENER,
    SERVICE;

    private static final List<String> LISTENERS = List.of(
            "org.springframework.messaging.handler.annotation.MessageMapping",
            "org.springframework.kafka.annotation.KafkaListener", "org.springframework.kafka.annotation.KafkaListeners",
            "org.springframework.kafka.annotation.KafkaHandler",
            "org.springframework.amqp.rabbit.annotation.RabbitListener",
            "org.springframework.amqp.rabbit.annotation.RabbitListeners",
            "org.springframework.amqp.rabbit.annotation.RabbitHandler",
            "org.springframework.jms.annotation.JmsListener");
    /** These and the interfaces below mark listeners whose keys follow the rules of a service. */
    private static final List<String> OTHER_LISTENERS = List.of("org.springframework.jms.annotation.JmsListeners",
            "org.springframework.pulsar.annotation.PulsarListener",
            "org.springframework.pulsar.annotation.PulsarListeners", "io.awspring.cloud.sqs.annotation.SqsListener",
            "io.awspring.cloud.sqs.annotation.SqsHandler");
    private static final Set<String> INTERFACES = Set.of("org.apache.rocketmq.spring.core.RocketMQListener",
            "org.apache.rocketmq.spring.core.RocketMQReplyListener",
            "org.apache.rocketmq.client.consumer.listener.MessageListener",
            "org.apache.rocketmq.client.apis.consumer.MessageListener",
            "org.springframework.kafka.listener.GenericMessageListener",
            "org.springframework.amqp.core.MessageListener", "jakarta.jms.MessageListener",
            "org.springframework.jms.listener.SessionAwareMessageListener",
            "org.springframework.data.redis.stream.StreamListener", "org.apache.pulsar.client.api.MessageListener",
            "io.awspring.cloud.sqs.listener.MessageListener");
    private static final Set<String> CALLBACKS =
            Set.of("onMessage", "onMessageBatch", "consumeMessage", "consume", "received");

    public static MethodKind of(Method method) {
        return of(method, method.getDeclaringClass());
    }

    /** The bean's class may implement a listener interface with a method that it inherits. */
    public static MethodKind of(Method method, Class<?> targetClass) {
        MethodKind kind = forKeys(method);
        MergedAnnotations annotations = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        return kind == SERVICE && (OTHER_LISTENERS.stream().anyMatch(annotations::isPresent)
                || implementsListener(method, targetClass)) ? LISTENER : kind;
    }

    /** Returns the kind whose rules choose the key. Stored records depend on it, so it must not change for a method. */
    public static MethodKind forKeys(Method method) {
        MergedAnnotations annotations = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        if (annotations.isPresent("org.springframework.web.bind.annotation.RequestMapping")) {
            return CONTROLLER;
        }
        return LISTENERS.stream().anyMatch(annotations::isPresent) ? LISTENER : SERVICE;
    }

    public static boolean isScheduled(Method method) {
        MergedAnnotations annotations = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        return annotations.isPresent("org.springframework.scheduling.annotation.Scheduled");
    }

    private static boolean implementsListener(Method method, Class<?> targetClass) {
        Method implementation = AopUtils.getMostSpecificMethod(method, targetClass);
        return CALLBACKS.contains(method.getName()) && Supertypes.of(targetClass).values().stream()
                .filter(type -> type.isInterface() && Supertypes.include(type, INTERFACES))
                .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
                .anyMatch(callback -> AopUtils.getMostSpecificMethod(callback, targetClass).equals(implementation));
    }
}
