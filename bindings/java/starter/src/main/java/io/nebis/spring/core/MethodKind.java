// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import java.lang.reflect.Method;
import java.util.List;
import org.springframework.core.annotation.MergedAnnotations;

/** What calls a protected method. */
enum MethodKind {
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

    static MethodKind of(Method method) {
        MergedAnnotations annotations = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        if (annotations.isPresent("org.springframework.web.bind.annotation.RequestMapping")) {
            return CONTROLLER;
        }
        return LISTENERS.stream().anyMatch(annotations::isPresent) ? LISTENER : SERVICE;
    }
}
