// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static io.nebis.spring.listener.BrokerCases.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.listener.BrokerCases.Effects;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.JMSException;
import jakarta.jms.Session;
import java.util.concurrent.CompletableFuture;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.broker.BrokerService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jms.autoconfigure.JmsAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.core.JmsTemplate;

/** A container in which Nebis has no hook, on an ActiveMQ in this process. It delivers each message at most twice. */
class JmsListenerTest {
    private final BrokerService broker = new BrokerService();
    private final Effects effects = new Effects();

    @ImportAutoConfiguration({JmsAutoConfiguration.class, NebisListenerAutoConfiguration.class})
    static class Jms {
        @Bean
        ConnectionFactory connectionFactory() {
            var factory = new ActiveMQConnectionFactory("vm://orders?create=false");
            factory.getRedeliveryPolicy().setMaximumRedeliveries(1);
            factory.getRedeliveryPolicy().setInitialRedeliveryDelay(0);
            return factory;
        }
    }

    static class Keyless {
        @Autowired
        Effects effects;

        @JmsListener(destination = "orders")
        @Idempotent(bizType = "consume")
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class Keyed {
        @Autowired
        Effects effects;

        @JmsListener(destination = "orders")
        @Idempotent(bizType = "consume", keyExpression = "#p0", recordExpireHours = 24)
        public void on(String message, Session session) throws JMSException {
            try {
                effects.handle(message);
            } catch (IllegalStateException failure) {
                session.rollback();
            }
        }
    }

    static class ByContent {
        @Autowired
        Effects effects;

        @JmsListener(destination = "orders")
        @Idempotent(bizType = "consume", settings = "key-rule=all-parameters")
        public void on(String message) {
            effects.handle(message);
        }
    }

    @BeforeEach
    void startBroker() throws Exception {
        broker.setBrokerName("orders");
        broker.setPersistent(false);
        broker.setUseJmx(false);
        broker.setUseShutdownHook(false);
        broker.start();
    }

    @AfterEach
    void stopBroker() throws Exception {
        broker.stop();
    }

    private ConfigurableApplicationContext start(Class<?> listener, boolean withNebis) {
        return Applications.builder(listener, Jms.class).properties(Applications.MEMORY, "logging.level.root=off",
                        "nebis.idempotent.enabled=" + withNebis, "spring.jms.template.receive-timeout=60s",
                        "spring.jms.listener.receive-timeout=50ms")
                .initializers(context -> context.getBeanFactory().registerSingleton("effects", effects)).run();
    }

    private static void send(ApplicationContext context, String message) {
        context.getBean(JmsTemplate.class).convertAndSend("orders", message);
    }

    private void awaitDone(String... messages) {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(effects.done).containsExactly(messages));
    }

    @Test
    void aListenerMustNameItsKeyBecauseEqualMessagesBothCount() {
        try (var context = start(Keyless.class, false)) {
            send(context, "a");
            send(context, "a");
            awaitDone("a", "a");
        }
        assertThatThrownBy(() -> start(Keyless.class, true)).hasStackTraceContaining("it must name its key");
    }

    @Test
    void aListenerCanDeclareThatEqualContentIsARepeat() {
        try (var context = start(ByContent.class, true)) {
            send(context, "a");
            send(context, "a");
            send(context, "b");
            awaitDone("a", "b");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRollbackWithoutAnEffectRunsAgain(boolean withNebis) {
        effects.nextRun.put("a", () -> {
            IdempotentContext.current().markNotExecuted();
            throw new IllegalStateException("the bank is closed");
        });
        try (var context = start(Keyed.class, withNebis)) {
            send(context, "a");
            awaitDone("a");
        }
    }

    @Test
    void aRollbackAfterAPossibleEffectEndsInTheDeadLetterQueue() {
        effects.nextRun.put("a", () -> {
            throw new IllegalStateException("the connection broke");
        });
        try (var context = start(Keyed.class, true)) {
            send(context, "a");
            assertThat(context.getBean(JmsTemplate.class).receiveAndConvert("ActiveMQ.DLQ")).isEqualTo("a");
            assertThat(effects.done).isEmpty();
        }
    }

    @Test
    void aMessageInProgressElsewhereUsesUpNoTries() {
        CompletableFuture<Void> fail = new CompletableFuture<>();
        effects.nextRun.put("a", () -> {
            fail.join();
            throw new NotExecutedException("try again");
        });
        try (var context = start(Keyed.class, true)) {
            new Thread(() -> catchThrowable(() -> context.getBean(Keyed.class).on("a", null))).start();
            await().atMost(PATIENCE).until(effects.nextRun::isEmpty);
            send(context, "a");
            BrokerCases.awaitAnswers(context, "in_progress", 3);
            fail.complete(null);
            awaitDone("a");
        }
    }
}
