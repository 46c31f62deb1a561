// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.GetResponse;
import io.nebis.example.shop.points.OrderPaid;
import io.nebis.example.shop.points.PointsListener;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.beans.factory.annotation.Autowired;

class PointsTest extends ShopFixture {
    @Autowired PointsListener listener;
    @Autowired RabbitTemplate rabbit;
    @Autowired RabbitListenerEndpointRegistry containers;

    private static OrderPaid paid(String orderId) {
        return new OrderPaid(orderId, "ann", 500, System.nanoTime());
    }

    private long points() {
        return number("SELECT COALESCE(SUM(points), 0) FROM accounts");
    }

    @Test
    void noCrashDoublesOrLosesPoints() {
        crashTest.of(key -> listener.onOrderPaid(paid(key))).effect("points", this::points).forbidOperator().verify();
    }

    @Test
    void aMessageThatTheProducerSendsAgainEarnsNothing() {
        for (String orderId : List.of("first", "second", "first")) {
            rabbit.convertAndSend("points", paid(orderId));
        }
        await().atMost(TIMEOUT).until(() -> records.replays() == 1);
        assertThat(points()).isEqualTo(10);
    }

    @Test
    void aMessageThatWasHandledButNotAcknowledgedEarnsNothingOnRedelivery() {
        containers.stop();
        try {
            rabbit.convertAndSend("points", paid("first"));
            rabbit.execute(channel -> {
                GetResponse delivery = await().atMost(TIMEOUT)
                        .until(() -> channel.basicGet("points", false), found -> found != null);
                listener.onOrderPaid(json.readValue(delivery.getBody(), OrderPaid.class));
                channel.basicReject(delivery.getEnvelope().getDeliveryTag(), true);
                return null;
            });
        } finally {
            containers.start();
        }
        await().atMost(TIMEOUT).until(() -> records.replays() == 1);
        assertThat(points()).isEqualTo(5);
    }
}
