// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.points;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.support.converter.Jackson2JsonMessageConverter;
import org.springframework.amqp.support.converter.MessageConverter;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class RabbitConfig {
    @Bean
    Queue pointsQueue() {
        return new Queue("points");
    }

    @Bean
    MessageConverter messageConverter(ObjectMapper json) {
        return new Jackson2JsonMessageConverter(json);
    }
}
