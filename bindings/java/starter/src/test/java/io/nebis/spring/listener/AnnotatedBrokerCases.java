// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.boot.Applications;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** What the containers of {@code @KafkaListener} and {@code @RabbitListener} have in common. */
abstract class AnnotatedBrokerCases extends BrokerCases {
    static final String[] MANUAL =
            {"spring.kafka.listener.ack-mode=manual", "spring.rabbitmq.listener.simple.acknowledge-mode=manual"};
    private static final String[] BATCHES = {"spring.kafka.listener.type=batch",
        "spring.rabbitmq.listener.simple.consumer-batch-enabled=true", "spring.rabbitmq.listener.simple.batch-size=2",
        "spring.rabbitmq.listener.simple.receive-timeout=100ms"};

    /** Catches a failure, and asks for the message again. */
    static class Nacks {
        @Autowired
        Effects effects;

        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume", shared = true)
        public void onKafka(Message<String> message) {
            Acknowledgment answer = message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class);
            try {
                effects.handle(message.getPayload());
                answer.acknowledge();
            } catch (IllegalStateException failure) {
                answer.nack(Duration.ZERO);
            }
        }

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume", shared = true)
        public void onRabbit(String message, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag)
                throws IOException {
            try {
                effects.handle(message);
                channel.basicAck(tag, false);
            } catch (IllegalStateException failure) {
                channel.basicNack(tag, false, true);
            }
        }
    }

    static class NacksInTransaction extends Nacks {
        @Override
        @Transactional
        public void onKafka(Message<String> message) {
            super.onKafka(message);
        }

        @Override
        @Transactional
        public void onRabbit(String message, Channel channel, long tag) throws IOException {
            super.onRabbit(message, channel, tag);
        }
    }

    /** Catches a failure, and gives no answer. */
    static class Silent {
        @Autowired
        Effects effects;

        @KafkaListener(topics = "${destination}")
        @Idempotent(bizType = "consume", shared = true)
        public void onKafka(String message, Acknowledgment answer) {
            if (handles(message)) {
                answer.acknowledge();
            }
        }

        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume", shared = true)
        public void onRabbit(String message, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag)
                throws IOException {
            if (handles(message)) {
                channel.basicAck(tag, false);
            }
        }

        private boolean handles(String message) {
            try {
                effects.handle(message);
                return true;
            } catch (IllegalStateException failure) {
                effects.givenUp.add(message);
                return false;
            }
        }
    }

    @Lazy
    static class Late {
        @Autowired
        Effects effects;

        @KafkaListener(topics = "${destination}")
        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(String message) {
            effects.handle(message);
        }
    }

    static class KeylessBatches {
        @Autowired
        Effects effects;

        @KafkaListener(topics = "${destination}")
        @RabbitListener(queues = "${destination}")
        @Idempotent(bizType = "consume")
        public void on(List<String> messages) {
            messages.forEach(effects::handle);
        }
    }

    static class Payments {
        @Autowired
        Effects effects;

        @Idempotent(bizType = "consume", keyExpression = "#p0", scope = "public", recordExpireHours = 24)
        public void pay(String order) {
            effects.handle(order);
        }
    }

    static class AskedPayments extends Payments {
        @Override
        @Idempotent(bizType = "consume", keyExpression = "#p0", scope = "public", outcomeResolver = "bank")
        public void pay(String order) {
            super.pay(order);
        }
    }

    @Component("bank")
    static class Bank implements IdempotentOutcomeResolver {
        final AtomicInteger questions = new AtomicInteger();
        volatile boolean knows;

        @Override
        public Finding resolve(Question question) {
            questions.incrementAndGet();
            return knows && question.arguments().equals(List.of("a")) ? Finding.didNotHappen() : Finding.unknown();
        }
    }

    static class PaymentsInSteps extends Payments {
        @Autowired
        RabbitBeans.Steps steps;

        @Override
        @Idempotent(bizType = "consume", keyExpression = "#p0", scope = "public", steps = "handle")
        public void pay(String order) {
            steps.handle(order);
        }
    }

    /** Books a fee outside the protected method. */
    static class Fees {
        final List<String> booked = new CopyOnWriteArrayList<>();
        @Autowired
        Payments payments;

        void bookAndPay(String message) {
            booked.add(message);
            payments.pay(message);
        }
    }

    static class FeeListener extends Fees {
        @KafkaListener(topics = "${destination}")
        @RabbitListener(queues = "${destination}")
        public void on(String message) {
            bookAndPay(message);
        }
    }

    static class FeeBatchListener extends Fees {
        @KafkaListener(topics = "${destination}")
        @RabbitListener(queues = "${destination}")
        public void on(List<String> messages) {
            messages.forEach(this::bookAndPay);
        }
    }

    /** Returns an application with these beans, and without error handling of its own. */
    abstract SpringApplicationBuilder listening(Class<?>... beans);

    ConfigurableApplicationContext startWithDatabase(Class<?> listener, String... properties) {
        jdbcUrl = Applications.newPostgresDatabase() + "?user=app&password=app-secret";
        var context = start(listening(listener, RabbitBeans.Transactions.class).properties(MANUAL), Stream.concat(
                Stream.of("nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none"),
                Stream.of(properties)).toArray(String[]::new));
        database(context).execute("CREATE TABLE points (message TEXT)");
        return context;
    }

    private static JdbcTemplate database(ApplicationContext context) {
        return new JdbcTemplate(context.getBean(DataSource.class));
    }

    void failOnce(String message) {
        effects.nextRun.put(message, () -> {
            throw new IllegalStateException("the prices cannot be read");
        });
    }

    private static double storeRequests(ApplicationContext context) {
        return context.getBean(NativeEngine.class).metrics().lines()
                .filter(line -> line.startsWith("nebis_store_batched_requests_total"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ')))).sum();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNackWithoutAWriteRunsAgain(boolean withNebis) {
        failOnce("a");
        try (var context = startWithDatabase(NacksInTransaction.class, "nebis.idempotent.enabled=" + withNebis)) {
            send("a");
            awaitDone("a");
            assertThat(context.isRunning()).isTrue();
        }
        await().atMost(PATIENCE).until(() -> remaining() == 0);
    }

    @ParameterizedTest
    @ValueSource(classes = {Nacks.class, NacksInTransaction.class})
    void aNackAfterACommitIsParked(Class<?> listener) throws Exception {
        try (var context = startWithDatabase(listener)) {
            effects.everyRun = message -> database(context).update("INSERT INTO points VALUES (?)", message);
            failOnce("a");
            send("a");
            awaitParked("rejected");
            // The record, and not the consumer's memory, knows of the nack.
            send("a");
            awaitParked("rejected", "rejected");
            send("b");
            awaitDone("b");
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(database(context)
                    .queryForList("SELECT message FROM points", String.class)).containsExactly("a", "b"));
        }
        await().atMost(PATIENCE).until(() -> remaining() == 0);
    }

    @Test
    void aNackAfterAPossibleEffectIsParkedUntilItIsSettled() throws Exception {
        failOnce("a");
        try (var context = start(listening(Nacks.class), MANUAL)) {
            send("a");
            String record = awaitParked("outcome-unknown").get(0);
            assertThat(effects.done).isEmpty();
            operate("records settle --did-not-happen " + record);
            awaitDone("a");
            awaitParked();
            assertThat(context.isRunning()).isTrue();
        }
    }

    /** The broker delivers the message again when the next instance starts. */
    private void failWithoutAnswer(ConfigurableApplicationContext context) {
        failOnce("a");
        send("a");
        await().atMost(PATIENCE).until(() -> effects.givenUp.contains("a"));
        context.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMessageWithoutAnAnswerOrAWriteRunsAgain(boolean withNebis) {
        String enabled = "nebis.idempotent.enabled=" + withNebis;
        failWithoutAnswer(startWithDatabase(Silent.class, enabled));
        try (var context = start(listening(Silent.class, RabbitBeans.Transactions.class).properties(MANUAL), enabled,
                "nebis.idempotent.effects=database")) {
            awaitDone("a");
            assertThat(context.isRunning()).isTrue();
        }
    }

    @Test
    void aMessageWithoutAnAnswerAfterAPossibleEffectIsParked() throws Exception {
        failWithoutAnswer(start(listening(Silent.class), MANUAL));
        try (var context = start(listening(Silent.class), MANUAL)) {
            awaitParked("rejected");
            send("b", "b");
            awaitAnswers(context, "replayed", 2);
            awaitDone("b");
            awaitParked("rejected");
        }
    }

    @Test
    void aContainerThatIsRegisteredLateKnowsIdsAndParks() throws Exception {
        loseReplyOf("a");
        try (var context = start(listening(Late.class))) {
            context.getBean(Late.class);
            send("a");
            publish("x", "id", "1");
            publish("x", "id", "2");
            awaitParked("outcome-unknown");
            awaitDone("x", "x");
        }
    }

    @Test
    void aBatchListenerMustNameItsKey() {
        assertThatThrownBy(() -> start(listening(KeylessBatches.class).properties("logging.level.root=off"), BATCHES))
                .hasStackTraceContaining("KeylessBatches.on(): it takes batches, and it names no key");
    }

    @Test
    void aDuplicateWaitsInTheServiceAndDoesNotRepeatItsListener() {
        try (var context = start(listening(FeeListener.class, Payments.class))) {
            CompletableFuture<Void> finish = new CompletableFuture<>();
            effects.nextRun.put("a", finish::join);
            new Thread(() -> context.getBean(Payments.class).pay("a")).start();
            await().atMost(PATIENCE).until(effects.nextRun::isEmpty);
            send("a", "b");
            awaitAnswers(context, "in_progress", 3);
            finish.complete(null);
            awaitDone("a", "b");
            assertThat(context.getBean(Fees.class).booked).containsExactly("a", "b");
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {FeeListener.class, FeeBatchListener.class})
    void aListenerIsNotRepeatedWhileItsServiceIsHeld(Class<?> listener) throws Exception {
        loseReplyOf("a");
        try (var context = start(listening(listener, Payments.class),
                listener == FeeBatchListener.class ? BATCHES : new String[0])) {
            assertThatThrownBy(() -> context.getBean(Payments.class).pay("a")).hasMessage("the connection broke");
            send("a");
            awaitAnswers(context, "outcome_unknown", 1);
            await().atMost(PATIENCE).until(() -> !context.getBean(Fees.class).booked.isEmpty());
            double before = storeRequests(context);
            await().atMost(PATIENCE).until(() -> storeRequests(context) >= before + 5);
            assertThat(context.getBean(Fees.class).booked).containsExactly("a");
            operate("records settle --operation consume --did-not-happen --confirm 1");
            awaitDone("a");
            assertThat(context.getBean(Fees.class).booked).containsExactly("a", "a");
        }
    }

    @Test
    void aListenerIsNotRepeatedWhileTheResolverOfItsServiceDoesNotKnow() {
        loseReplyOf("a");
        try (var context = start(listening(FeeListener.class, AskedPayments.class, Bank.class))) {
            assertThatThrownBy(() -> context.getBean(Payments.class).pay("a")).hasMessage("the connection broke");
            Bank bank = context.getBean(Bank.class);
            send("a");
            await().atMost(PATIENCE).until(() -> bank.questions.get() >= 4);
            assertThat(context.getBean(Fees.class).booked).containsExactly("a");
            bank.knows = true;
            awaitDone("a");
            assertThat(context.getBean(Fees.class).booked).containsExactly("a", "a");
        }
    }

    @Test
    void aListenerIsNotRepeatedWhileAStepOfItsServiceIsHeld() throws Exception {
        loseReplyOf("a");
        try (var context = start(listening(FeeListener.class, PaymentsInSteps.class, RabbitBeans.Steps.class))) {
            send("a");
            await().atMost(PATIENCE).until(effects.nextRun::isEmpty);
            double before = storeRequests(context);
            await().atMost(PATIENCE).until(() -> storeRequests(context) >= before + 15);
            assertThat(context.getBean(Fees.class).booked).containsExactly("a");
            operate("records settle --operation consume.handle --did-not-happen --confirm 1");
            awaitDone("a");
            assertThat(context.getBean(Fees.class).booked).containsExactly("a", "a");
        }
    }
}
