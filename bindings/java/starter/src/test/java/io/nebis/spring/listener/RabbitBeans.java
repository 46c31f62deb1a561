// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import com.rabbitmq.client.Channel;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.jdbc.LocalTransactionConfiguration;
import io.nebis.spring.listener.BrokerCases.Effects;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.ContainerCustomizer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.retry.MessageRecoverer;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.amqp.support.postprocessor.GUnzipPostProcessor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.rabbitmq.autoconfigure.RabbitAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.annotation.Transactional;

/** The listeners and services of {@link RabbitListenerTest}. */
final class RabbitBeans {
    private RabbitBeans() { }

    @ImportAutoConfiguration(RabbitAutoConfiguration.class)
    static class Rabbit {
        @Bean
        MessageRecoverer errors(Effects effects) {
            return (message, failure) -> effects.givenUp.add(new String(message.getBody(), StandardCharsets.UTF_8));
        }
    }

    static class Listener {
        private final Effects effects;

        Listener(Effects effects) {
            this.effects = effects;
        }

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume", keyExpression = "#p0")
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class Plain {
        @Autowired
        Effects effects;

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(String message) {
            effects.handle(message);
        }
    }

    @ImportAutoConfiguration({DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
        TransactionAutoConfiguration.class, LocalTransactionConfiguration.class})
    static class Transactions { }

    static class OneCommit {
        @Autowired
        Effects effects;

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume", keyExpression = "#p0", mode = "atomic", settings = "claim=inside")
        @Transactional
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class Service {
        @Idempotent(bizType = "consume", settings = "key-rule=all-parameters")
        public void pay(String order) {
            throw new OutcomeUnknownException("the connection broke");
        }
    }

    static class CallsService {
        @Autowired
        Service service;

        @RabbitListener(queues = "${destination}")
        public void on(String message) {
            service.pay(message);
        }
    }

    static class Steps {
        @Autowired
        Effects effects;

        @IdempotentStep(value = "handle", effects = "external", item = "#part")
        public void handle(String part) {
            effects.handle(part);
        }
    }

    static class InSteps {
        @Autowired
        Steps steps;

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume", steps = "handle")
        public void on(String message) {
            List.of(message.split(" ")).forEach(steps::handle);
        }
    }

    static class Compressed {
        @Bean
        ContainerCustomizer<SimpleMessageListenerContainer> unzip() {
            return container -> container.setAfterReceivePostProcessors(new GUnzipPostProcessor());
        }
    }

    static class Rejecting {
        @Autowired
        Effects effects;

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(String message, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag) throws IOException {
            try {
                effects.handle(message);
                channel.basicAck(tag, false);
            } catch (IllegalStateException failure) {
                channel.basicReject(tag, false);
            }
        }
    }

    static class ManualListener {
        private final Effects effects;

        ManualListener(Effects effects) {
            this.effects = effects;
        }

        @RabbitListener(queues = "${destination}", ackMode = "MANUAL")
        @Idempotent(bizType = "consume", keyFromHeader = "id")
        public void on(Message message, Channel channel) throws IOException {
            effects.handle(new String(message.getBody(), StandardCharsets.UTF_8));
            channel.basicAck(message.getMessageProperties().getDeliveryTag(), false);
        }
    }
}
