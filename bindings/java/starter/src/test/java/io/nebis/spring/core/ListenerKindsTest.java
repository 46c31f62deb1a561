// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.listener.delivery.ListenerResults;
import jakarta.jms.JMSException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.activemq.command.ActiveMQTextMessage;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.listener.MessageListener;

/** Listeners that implement an interface, and Spring's own events. */
@SuppressWarnings("serial")
class ListenerKindsTest {
    static class Paid extends ApplicationEvent {
        public final long orderId;

        Paid(Object source, long orderId) {
            super(source);
            this.orderId = orderId;
        }
    }

    static class Listeners implements jakarta.jms.MessageListener, MessageListenerConcurrently, RocketMQListener<Long>,
            ChannelAwareMessageListener {
        private final AtomicInteger runs = new AtomicInteger();

        @EventListener
        @Idempotent(keyExpression = "#event.orderId")
        public void paid(Paid event) {
            runs.incrementAndGet();
        }

        @Override
        @Idempotent(keyFromHeader = "id")
        public void onMessage(jakarta.jms.Message message) {
            runs.incrementAndGet();
        }

        @Override
        @Idempotent(keyFromHeader = "id")
        public ConsumeConcurrentlyStatus consumeMessage(List<MessageExt> batch, ConsumeConcurrentlyContext context) {
            runs.incrementAndGet();
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        }

        @Override
        public void onMessage(Long body) { }

        @Override
        public void onMessage(Message message, Channel channel) { }

        public void onMessage(String overload) { }

        public int runs() {
            return runs.get();
        }
    }

    static class FailsOnce implements MessageListenerConcurrently {
        private final AtomicInteger runs = new AtomicInteger();

        @Override
        @Idempotent(keyExpression = "#batch[0].keys", settings = "max-response-bytes=0")
        public ConsumeConcurrentlyStatus consumeMessage(List<MessageExt> batch, ConsumeConcurrentlyContext context) {
            if (runs.get() == 0 && "bank closed".equals(batch.get(0).getTags())) {
                IdempotentContext.current().markNotExecuted();
            }
            return runs.incrementAndGet() == 2 ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS
                    : ConsumeConcurrentlyStatus.RECONSUME_LATER;
        }

        public int runs() {
            return runs.get();
        }
    }

    static class Kafka implements MessageListener<String, String> {
        @Override
        public void onMessage(ConsumerRecord<String, String> record) { }
    }

    @Test
    void callbacksAreListenersWithTheKeysOfServices() throws NoSuchMethodException {
        Method overload = Listeners.class.getMethod("onMessage", String.class);
        assertThat(MethodKind.of(overload)).isEqualTo(MethodKind.SERVICE);
        assertThat(Stream.of(Listeners.class, Kafka.class).flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
                .filter(method -> method.getName().endsWith("Message") && !method.equals(overload))).hasSize(7)
                .allMatch(method -> MethodKind.of(method) == MethodKind.LISTENER)
                .allMatch(method -> MethodKind.forKeys(method) == MethodKind.SERVICE);
    }

    @Test
    void anEventThatIsPublishedAgainIsSkipped() {
        try (var context = Contexts.perCaller(Listeners.class).run()) {
            Paid first = new Paid(context, 7);
            context.publishEvent(first);
            await().until(() -> System.currentTimeMillis() != first.getTimestamp());
            context.publishEvent(new Paid(context, 7));
            context.publishEvent(new Paid(context, 8));
            assertThat(context.getBean(Listeners.class).runs()).isEqualTo(2);
        }
    }

    @Test
    void keysComeFromMessageProperties() throws JMSException {
        try (var context = Contexts.perCaller(Listeners.class).run()) {
            Listeners listeners = context.getBean(Listeners.class);
            for (int delivery = 0; delivery < 3; delivery++) {
                var jms = new ActiveMQTextMessage();
                jms.setIntProperty("id", delivery % 2);
                jms.setRedeliveryCounter(delivery);
                listeners.onMessage(jms);
                MessageExt rocketMq = new MessageExt();
                rocketMq.putUserProperty("id", "order-" + delivery % 2);
                assertThat(listeners.consumeMessage(List.of(rocketMq),
                        new ConsumeConcurrentlyContext(new MessageQueue("orders", "broker", delivery))))
                        .isEqualTo(ConsumeConcurrentlyStatus.CONSUME_SUCCESS);
            }
            assertThat(listeners.runs()).isEqualTo(4);
        }
    }

    @Test
    void aRequestForRedeliveryRunsAgainAndADuplicateIsAcknowledged() {
        try (var context = Contexts.inMemory(FailsOnce.class).run()) {
            MessageExt message = new MessageExt();
            message.setKeys("order-7");
            message.setTags("bank closed");
            assertThat(Stream.generate(() -> context.getBean(FailsOnce.class).consumeMessage(List.of(message), null))
                    .limit(3).map(Enum::name)).containsExactly("RECONSUME_LATER", "CONSUME_SUCCESS", "CONSUME_SUCCESS");
            assertThat(context.getBean(FailsOnce.class).runs()).isEqualTo(2);
        }
    }

    @Test
    void aRequestForRedeliveryAfterAPossibleEffectIsHeld() {
        try (var context = Contexts.inMemory(FailsOnce.class).run()) {
            FailsOnce listener = context.getBean(FailsOnce.class);
            MessageExt message = new MessageExt();
            message.setKeys("order-7");
            assertThat(listener.consumeMessage(List.of(message), null))
                    .isEqualTo(ConsumeConcurrentlyStatus.RECONSUME_LATER);
            Contexts.assertProblem("outcome-unknown", () -> listener.consumeMessage(List.of(message), null));
        }
    }

    @Test
    void statusesOfTheRocketMqClientAreRecognized() {
        assertThat(ListenerResults.asksForRedelivery(ConsumeConcurrentlyStatus.RECONSUME_LATER)).isTrue();
        assertThat(ListenerResults.asksForRedelivery(MethodKind.SERVICE)).isFalse();
        assertThat(ListenerResults.acknowledgment(ConsumeOrderlyStatus.class)).isEqualTo(ConsumeOrderlyStatus.SUCCESS);
    }
}
