// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import io.nebis.spring.listener.delivery.Subscriptions;
import io.nebis.spring.listener.kafka.KafkaRedelivery;
import io.nebis.spring.listener.rabbit.RabbitRedelivery;
import io.nebis.spring.listener.rocketmq.RocketMqRedelivery;
import org.apache.rocketmq.spring.support.DefaultRocketMQListenerContainer;
import org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

/** Lets Nebis hold back, retry and park the messages of Kafka, RabbitMQ and RocketMQ containers. */
@AutoConfiguration(after = NebisEngineAutoConfiguration.class)
@ConditionalOnBean(NativeEngine.class)
public class NebisListenerAutoConfiguration {
    /** Post-processors need it, so it is created early. */
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Subscriptions nebisSubscriptions(ApplicationContext context) {
        return new Subscriptions(context);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(KafkaListenerEndpointRegistry.class)
    static class Kafka {
        @Bean
        KafkaRedelivery nebisKafkaRedelivery(ObjectProvider<KafkaListenerEndpointRegistry> registries,
                                             ObjectProvider<AbstractKafkaListenerContainerFactory<?, ?, ?>> factories,
                                             Subscriptions subscriptions) {
            return new KafkaRedelivery(registries, factories, subscriptions);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(AbstractRabbitListenerContainerFactory.class)
    static class Rabbit {
        @Bean
        static RabbitRedelivery nebisRabbitRedelivery(Subscriptions subscriptions) {
            return new RabbitRedelivery(subscriptions);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DefaultRocketMQListenerContainer.class)
    static class RocketMq {
        @Bean
        static RocketMqRedelivery nebisRocketMqRedelivery(Subscriptions subscriptions) {
            return new RocketMqRedelivery(subscriptions);
        }
    }
}
