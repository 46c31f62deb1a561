// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import io.nebis.spring.support.Accessors;
import io.nebis.spring.watch.effects.Effects;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.store.RemoteBrokerOffsetStore;
import org.apache.rocketmq.client.hook.ConsumeMessageContext;
import org.apache.rocketmq.client.hook.ConsumeMessageHook;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.RequestCallback;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.spring.annotation.ConsumeMode;
import org.apache.rocketmq.spring.annotation.MessageModel;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.autoconfigure.RocketMQAutoConfiguration;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQPushConsumerLifecycleListener;
import org.apache.rocketmq.spring.core.RocketMQReplyListener;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.Assert;

/** The consumers have no retries, so one counted attempt moves a message to the dead-letter topic. */
@Tag("rocketmq")
class RocketMqListenerTest extends BrokerCases {
    private static String nameServer;

    private final DefaultMQProducer producer = new DefaultMQProducer(destination);

    @ImportAutoConfiguration(RocketMQAutoConfiguration.class)
    static class RocketMq { }

    abstract static class Listener implements RocketMQPushConsumerLifecycleListener, ConsumeMessageHook {
        @Autowired
        Effects effects;

        @Override
        public void prepareStart(DefaultMQPushConsumer consumer) {
            consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
            consumer.registerConsumeMessageHook(this);
        }

        @Override
        public String hookName() {
            return "given-up";
        }

        @Override
        public void consumeMessageBefore(ConsumeMessageContext context) { }

        @Override
        public void consumeMessageAfter(ConsumeMessageContext context) {
            MessageExt message = context.getMsgList().get(0);
            if (!context.isSuccess() && message.getReconsumeTimes() >= 0) {
                effects.givenUp.add(new String(message.getBody(), StandardCharsets.UTF_8));
            }
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1)
    static class Concurrent extends Listener implements RocketMQListener<String> {
        @Override
        @Idempotent(bizType = "consume", keyExpression = "#p0")
        public void onMessage(String message) {
            effects.handle(message);
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1, consumeMode = ConsumeMode.ORDERLY)
    static class Orderly extends Listener implements RocketMQListener<String> {
        @Override
        @Idempotent(bizType = "consume", keyExpression = "#p0")
        public void onMessage(String message) {
            effects.handle(message);
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1)
    static class WholeMessage extends Listener implements RocketMQListener<MessageExt> {
        @Override
        @Idempotent(bizType = "consume", keyFromHeader = "KEYS")
        public void onMessage(MessageExt message) {
            effects.handle(message.getKeys());
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1)
    static class ByProperty extends Listener implements RocketMQListener<String> {
        @Override
        @Idempotent(bizType = "consume", keyExpression = "#headers['id']")
        public void onMessage(String message) {
            effects.handle(message);
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1)
    static class Replying extends Listener implements RocketMQReplyListener<String, String> {
        @Override
        @Idempotent(bizType = "consume", keyExpression = "#p0")
        public String onMessage(String message) {
            effects.handle(message);
            return "reply " + effects.done.size();
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1)
    static class Plain extends Listener implements RocketMQListener<String> {
        @Override
        @Idempotent(bizType = "consume")
        public void onMessage(String message) {
            effects.handle(message);
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}", maxReconsumeTimes = 0,
            consumeThreadNumber = 1)
    static class ByKeys extends Listener implements RocketMQListener<String> {
        @Override
        @Idempotent(bizType = "consume", keyGenerator = "rocketmq-keys")
        public void onMessage(String message) {
            effects.handle(message);
        }
    }

    @RocketMQMessageListener(topic = "${destination}", consumerGroup = "${destination}",
            messageModel = MessageModel.BROADCASTING)
    static class Broadcast extends Listener implements RocketMQListener<String> {
        @Override
        @Idempotent(bizType = "broadcast", keyExpression = "#p0")
        public void onMessage(String message) {
            effects.handle(message);
        }
    }

    static class Reply extends CompletableFuture<Message> implements RequestCallback {
        @Override
        public void onSuccess(Message reply) {
            Optional.ofNullable(reply).ifPresent(this::complete);
        }

        @Override
        public void onException(Throwable failure) {
            completeExceptionally(failure);
        }
    }

    @BeforeAll
    static void findNameServer() throws IOException {
        Path folder = Path.of(Applications.server("ROCKETMQ_CA")).getParent();
        Properties broker = new Properties();
        try (var file = Files.newInputStream(folder.resolve("broker-a.conf"))) {
            broker.load(file);
        }
        nameServer = broker.getProperty("namesrvAddr");
        // Without these two, RocketMQ may ask a host on the internet for a name server.
        System.setProperty("rocketmq.namesrv.addr", nameServer);
        System.setProperty("rocketmq.namesrv.domain", "127.0.0.1");
        System.setProperty("rocketmq.client.rebalance.waitInterval", "1000");
        System.setProperty("rmq.logback.configurationFile", folder.resolve("logback.xml").toString());
    }

    @BeforeEach
    void createTopic() throws Exception {
        administer("topic dead-letter-" + destination + " NORMAL");
        administer("group dead-letter-" + destination + " NORMAL");
        administer("topic " + destination + " NORMAL");
        administer("group " + destination + " NORMAL");
        producer.setNamesrvAddr(nameServer);
        producer.setSendMsgTimeout((int) PATIENCE.toMillis());
        producer.start();
        await().atMost(PATIENCE).ignoreExceptions()
                .until(() -> producer.fetchPublishMessageQueues(destination).size() == 2);
    }

    @AfterEach
    void checkDeadLetters() {
        producer.shutdown();
        await().atMost(PATIENCE)
                .until(() -> administer("backlog %DLQ%" + destination + " none") == effects.givenUp.size());
    }

    private static long administer(String command) throws IOException {
        String[] address = Applications.server("ROCKETMQ").split(":");
        try (Socket launcher = new Socket(address[0], Integer.parseInt(address[1]) + 10000)) {
            launcher.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
            return Long.parseLong(new String(launcher.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
        }
    }

    private SpringApplicationBuilder with(Class<?> listener) {
        return Applications.builder(listener, RocketMq.class).properties("rocketmq.name-server=" + nameServer);
    }

    private Message message(String text) {
        Message message = new Message(destination, "", text, text.getBytes(StandardCharsets.UTF_8));
        message.putUserProperty("id", text);
        return message;
    }

    @Override
    SpringApplicationBuilder application() {
        return with(Concurrent.class);
    }

    @Override
    void send(String... messages) {
        for (String text : messages) {
            assertDoesNotThrow(() -> producer.send(message(text), new MessageQueue(destination, "broker-a", 0)));
        }
    }

    @Override
    void publish(String body, String... headers) {
        Message message = new Message(destination, body.getBytes(StandardCharsets.UTF_8));
        for (int i = 0; i < headers.length; i += 2) {
            message.putUserProperty(headers[i], headers[i + 1]);
        }
        assertDoesNotThrow(() -> producer.send(message, new MessageQueue(destination, "broker-a", 0)));
    }

    @Override
    SpringApplicationBuilder plainApplication() {
        return with(ByKeys.class);
    }

    @Override
    boolean brokerRetries() {
        return true;
    }

    @Override
    long remaining() throws IOException {
        return administer("backlog " + destination + " " + destination);
    }

    @Override
    void call(ApplicationContext context, String message) {
        Accessors.call(context.getBean(Listener.class), "onMessage", message);
    }

    @Test
    void duplicatesAtOtherOffsetsAreAcknowledged() {
        assertDuplicatesAreAcknowledged(with(WholeMessage.class), "replayed");
    }

    @Test
    void aListenerWithoutANamedKeyAndABroadcastAreRefused() {
        assertThatThrownBy(() -> startOnDatabase(with(Plain.class))).hasStackTraceContaining("rocketmq-keys");
        assertThatThrownBy(() -> startOnDatabase(with(Broadcast.class))).hasStackTraceContaining("CLUSTERING");
    }

    @Test
    void theKeysOfAMessageNameItsRecordAndAMismatchIsParked() throws Exception {
        try (var context = startOnDatabase(with(ByKeys.class))) {
            send("order-7", "order-7");
            awaitAnswers(context, "replayed", 1);
            producer.send(new Message(destination, "", "order-7", "paid".getBytes(StandardCharsets.UTF_8)));
            awaitParked("mismatch");
            assertThat(effects.done).containsExactly("order-7");
        }
    }

    @Test
    void businessExceptionsDoNotPauseTheListener() {
        try (var context = startOnDatabase(application())) {
            effects.everyRun = message -> Assert.state("good".equals(message), "no such order");
            send("a", "b", "c", "d", "e");
            await().atMost(PATIENCE).until(() -> effects.givenUp.size() == 5);
            assertThat(context.getBean(NativeEngine.class).health()).doesNotContain("paused");
            send("good");
            awaitDone("good");
        }
    }

    private ConfigurableApplicationContext startOnDatabase(SpringApplicationBuilder application) {
        DataSource database = new DriverManagerDataSource(
                "jdbc:postgresql://" + Applications.server("POSTGRES") + "/postgres", "app", "app-secret");
        return start(application.initializers(starting -> ((GenericApplicationContext) starting)
                        .registerBean(DataSource.class, () -> database)),
                "nebis.idempotent.effects=database", "nebis.idempotent.failure-expression=none",
                "nebis.connections=native",
                "nebis.idempotent.datasources.primary.url=" + recordsUrl());
    }

    @Test
    void aListenerOfBodiesSeesTheProperties() {
        assertDuplicatesAreAcknowledged(with(ByProperty.class), "replayed");
    }

    @Test
    void anOrderlyConsumerKeepsAMessageInProgress() throws Exception {
        assertRunsAfterAnotherAttemptFails(with(Orderly.class));
    }

    @Test
    void anOrderlyConsumerLeavesAnUnknownOutcomeWhenItStops() throws Exception {
        try (var context = start(with(Orderly.class), HOLD)) {
            leaveUnknown(context, "a");
            send("a", "b");
            awaitAnswers(context, "outcome_unknown", 2);
        }
        assertThat(effects.done).isEmpty();
        assertThat(effects.givenUp).isEmpty();
        assertThat(remaining()).isEqualTo(2);
    }

    @Test
    void aDuplicateRequestWaitsForTheFirstReply() throws Exception {
        try (var context = start(with(Replying.class))) {
            Reply reply = new Reply();
            effects.nextRun.put("a", () -> {
                assertDoesNotThrow(() -> producer.request(message("a"), reply, PATIENCE.toMillis()));
                awaitAnswers(context, "in_progress", 2);
            });
            call(context, "a");
            assertThat(reply.get(PATIENCE.toSeconds(), TimeUnit.SECONDS).getBody()).asString().isEqualTo("reply 1");
        }
        assertThat(effects.givenUp).isEmpty();
    }

    @Test
    @Tag("long")
    @SuppressWarnings("deprecation")
    void aRewindDoesNotRunExpiredMessagesAgain() throws Throwable {
        assertRewindDoesNotRunAgain(() -> {
            await().atMost(PATIENCE).until(() -> remaining() == 1);
            new RemoteBrokerOffsetStore(producer.getDefaultMQProducerImpl().getMqClientFactory(), destination)
                    .updateConsumeOffsetToBroker(new MessageQueue(destination, "broker-a", 0), 0, false);
        });
    }
}
