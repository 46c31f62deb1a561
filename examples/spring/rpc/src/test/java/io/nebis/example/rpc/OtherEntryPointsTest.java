// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashReport;
import io.nebis.spring.test.CrashTest;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.dubbo.common.URL;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.ServerService;
import org.apache.dubbo.rpc.model.ServiceDescriptor;
import org.apache.seata.rm.tcc.api.BusinessActionContext;
import org.apache.seata.rm.tcc.api.TwoPhaseBusinessAction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.amqp.core.AmqpAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.support.converter.SimpleMessageConverter;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.stream.binder.Binder;
import org.springframework.cloud.stream.binder.Binding;
import org.springframework.cloud.stream.binder.ConsumerProperties;
import org.springframework.cloud.stream.binder.DefaultBinding;
import org.springframework.cloud.stream.binder.ProducerProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring Cloud Stream, a refresh, the methods that stop the start, and rows that are not beside the records. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("rpc")
class OtherEntryPointsTest {
    // [consumer]
    @Component("likes")
    static class Likes implements Consumer<Message<String>> {
        @Autowired Ledger ledger;

        @Override
        @Transactional
        @Idempotent(bizType = "like", effects = Effects.DATABASE, keyFromHeader = "eventId", scope = Scope.PUBLIC)
        public void accept(Message<String> like) {
            ledger.add("likes", like.getPayload());
        }
    }
    // [/consumer]

    static class Bank {
        @Autowired Ledger ledger;

        @Idempotent(bizType = "streamCharge", effects = Effects.EXTERNAL, keyExpression = "#order",
                scope = Scope.PUBLIC, recordExpireHours = 24)
        public void charge(String order) {
            ledger.add("streamCharge", order);
            throw new IllegalStateException("the connection broke");
        }
    }

    static class Charges {
        @Bean
        Consumer<String> charges(Bank bank) {
            return bank::charge;
        }
    }

    /** It consumes nothing. */
    @Component("otherBinder")
    static class OtherBinder implements Binder<MessageChannel, ConsumerProperties, ProducerProperties> {
        @Override
        public Binding<MessageChannel> bindConsumer(String name, String group, MessageChannel channel,
                                                    ConsumerProperties properties) {
            return new DefaultBinding<>(name, group, channel, null);
        }

        @Override
        public Binding<MessageChannel> bindProducer(String name, MessageChannel channel, ProducerProperties unused) {
            return new DefaultBinding<>(name, channel, null);
        }
    }

    static class WithoutKey implements Consumer<Message<String>> {
        @Override
        @Idempotent(bizType = "withoutKey", effects = Effects.DATABASE)
        public void accept(Message<String> like) { }
    }

    static class ByGeneratedId implements Consumer<Message<String>> {
        @Override
        @Idempotent(bizType = "byId", effects = Effects.DATABASE, keyExpression = "#like.headers.id")
        public void accept(Message<String> like) { }
    }

    static class OnBeanMethod {
        @Bean
        @Idempotent(effects = Effects.DATABASE)
        Consumer<String> likes(Ledger ledger) {
            return item -> ledger.add("likes", item);
        }
    }

    static class Generated implements ServerService<Object> {
        @Idempotent(bizType = "greet", effects = Effects.DATABASE, keyExpression = "#name")
        public void greet(String name) { }

        @Override
        public Invoker<Object> getInvoker(URL url) {
            return null;
        }

        @Override
        public ServiceDescriptor getServiceDescriptor() {
            return null;
        }
    }

    static class OnAction {
        @TwoPhaseBusinessAction(name = "action", rollbackMethod = "cancel")
        public void prepare() { }
        @Idempotent(bizType = "cancel", effects = Effects.DATABASE, keyExpression = "#context.xid")
        public void cancel(BusinessActionContext context) { }
    }

    static class Elsewhere {
        @Autowired Ledger ledger;

        @Transactional
        @Idempotent(bizType = "elsewhere", effects = Effects.DATABASE, keyExpression = "#orderId", scope = Scope.PUBLIC)
        public String add(String orderId) {
            return ledger.add("elsewhere", orderId);
        }
    }

    @AutoConfigureCrashTest
    static class WithCrashTest { }

    private static ConfigurableApplicationContext startStream(List<Class<?>> beans, String... settings) {
        return Apps.start(List.of(Apps.CLOUD), beans, Stream.concat(Stream.of("logging.level.root=off",
                "spring.rabbitmq.addresses=amqp://admin:admin-secret@" + System.getenv("NEBIS_TEST_RABBITMQ")),
                Stream.of(settings)).toArray(String[]::new));
    }

    @Test
    void equalMessagesBothRunAndOneInProgressWaits() throws Exception {
        String item = UUID.randomUUID().toString();
        try (var app = startStream(List.of(Likes.class), "spring.config.import=classpath:stream.properties",
                "spring.cloud.function.definition=likes",
                "spring.cloud.stream.bindings.likes-in-0.consumer.max-attempts=1")) {
            RabbitTemplate rabbit = app.getBean(RabbitTemplate.class);
            Consumer<String> send = event -> rabbit.convertAndSend("likes", "", item, message -> {
                message.getMessageProperties().setHeader("eventId", item + event);
                return message;
            });
            // Another attempt has the key for more tries than the binder would make.
            app.getBean(TransactionTemplate.class).executeWithoutResult(open -> {
                app.getBean(Likes.class)
                        .accept(MessageBuilder.withPayload(item).setHeader("eventId", item + "a").build());
                send.accept("a");
                await().atMost(Apps.PATIENCE).until(() -> app.getBean(NativeEngine.class).metrics().lines().anyMatch(
                        line -> line.matches("nebis_requests_total.*\"like\".*\"in_progress\"} ([2-9]|\\d\\d+)")));
                open.setRollbackOnly();
            });
            await().atMost(Apps.PATIENCE).until(() -> Apps.effects(app, item) == 1);
            Stream.of("a", "b").forEach(send);
            await().atMost(Apps.PATIENCE).until(() -> Apps.number(app, "SELECT count(*) FROM idempotent_record "
                    + "WHERE status = 1 AND trace_id LIKE ?", "%" + item + "b") == 1);
            assertThat(Apps.effects(app, item)).isEqualTo(2);
            assertThat(app.getBean(AmqpAdmin.class).getQueueInfo("likes.counter.dlq").getMessageCount()).isZero();
        }
    }

    @Test
    void aHeldMessageIsKeptInTheDeadLetterQueue() {
        String order = UUID.randomUUID().toString();
        try (var app = startStream(List.of(Bank.class, Charges.class), "spring.cloud.function.definition=charges",
                "spring.cloud.stream.bindings.charges-in-0.group=bank",
                "spring.cloud.stream.bindings.charges-in-0.consumer.back-off-initial-interval=1",
                "spring.cloud.stream.rabbit.bindings.charges-in-0.consumer.auto-bind-dlq=true")) {
            RabbitTemplate rabbit = app.getBean(RabbitTemplate.class);
            rabbit.setMessageConverter(new SimpleMessageConverter());
            rabbit.convertAndSend("charges-in-0", "", order);
            assertThat(rabbit.receive("charges-in-0.bank.dlq", Apps.PATIENCE.toMillis()).getBody()).asString()
                    .isEqualTo(order);
            assertThat(Apps.effects(app, order)).isEqualTo(1);
        }
    }

    @Test
    void aBindingThatWouldDropAHeldMessageStopsTheStart() {
        List<Class<?>> beans = List.of(Likes.class, Bank.class, Charges.class);
        String functions = "spring.cloud.function.definition=likes;charges";
        startStream(beans, functions, "nebis.idempotent.enabled=false").close();
        assertThatThrownBy(() -> startStream(beans, functions, "spring.cloud.stream.bindings.likes-in-0.group=counter"))
                .hasMessageContainingAll("The binding 'likes-in-0' would drop", "Bank.charge()",
                        "spring.cloud.stream.rabbit.bindings.likes-in-0.consumer.auto-bind-dlq=true",
                        "spring.cloud.stream.bindings.charges-in-0.group=");
    }

    @Test
    void aBindingOfAnotherBinderNeedsAnErrorHandler() {
        List<Class<?>> beans = List.of(Likes.class, OtherBinder.class);
        String function = "spring.cloud.function.definition=likes";
        String binder = "spring.cloud.stream.bindings.likes-in-0.binder=otherBinder";
        String handler = "spring.cloud.stream.bindings.likes-in-0.error-handler-definition=";
        assertThatThrownBy(() -> startStream(beans, function, binder))
                .hasMessageContainingAll("The binding 'likes-in-0' would drop", handler);
        startStream(beans, function, binder, handler + "keep").close();
    }

    @ParameterizedTest
    @CsvSource({"WithoutKey, must name its key", "ByGeneratedId, generates the header 'id'", "OnAction, useTCCFence",
                "Generated, a .proto file"})
    void anUnsafeMethodStopsTheStart(String name, String remedy) throws Exception {
        List<Class<?>> beans = List.of(Class.forName(getClass().getName() + "$" + name));
        assertThatThrownBy(() -> Apps.start(List.of(), beans, "logging.level.root=off"))
                .hasStackTraceContaining(remedy);
    }

    @Test
    void theAnnotationOnABeanMethodGetsItsRemedy() {
        assertThatThrownBy(() -> Apps.start(List.of(), List.of(OnBeanMethod.class), "logging.level.root=off"))
                .hasStackTraceContaining("annotate its accept or apply method");
    }

    @Test
    void aRefreshAsksForARestart(CapturedOutput log) {
        try (var app = Apps.start(List.of(), List.of())) {
            app.publishEvent(new EnvironmentChangeEvent(Set.of("greeting", "nebis.idempotent.enabled")));
            assertThat(log).contains("Restart the application to apply them: nebis.idempotent.enabled")
                    .doesNotContain("greeting");
        }
    }

    @Test
    void aDeathBeforeTheCommitOfAnotherDatabaseFreesTheKey() {
        try (var app = Apps.start(List.of(), List.of(Elsewhere.class, WithCrashTest.class),
                "nebis.idempotent.datasources.primary.url=postgres://app:app-secret@"
                        + System.getenv("NEBIS_TEST_POSTGRES") + "/postgres")) {
            CrashReport report = app.getBean(CrashTest.class).of(app.getBean(Elsewhere.class)::add)
                    .effect("rows", () -> Apps.number(app, "SELECT count(*) FROM rpc_effects"))
                    .timeout(Apps.PATIENCE).verify();
            assertThat(report.rows()).filteredOn(row -> row.scenario().matches("die \\w+ INSERT.*")).isNotEmpty()
                    .allMatch(row -> row.verdict() == CrashReport.Verdict.OK);
            assertThat(report.rows()).anyMatch(row -> row.verdict() == CrashReport.Verdict.OPERATOR);
        }
    }
}
