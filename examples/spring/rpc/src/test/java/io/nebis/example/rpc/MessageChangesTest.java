// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.nebis.example.rpc.calls.EarlierNote;
import io.nebis.example.rpc.calls.Note;
import io.nebis.spring.Idempotent;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.support.converter.MessageConversionException;
import org.springframework.amqp.support.converter.MessageConverter;
import org.springframework.amqp.support.converter.SimpleMessageConverter;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** A protobuf message is the same request for instances that know other fields of it, and however it is encoded. */
@Tag("rpc")
class MessageChangesTest {
    private static final String QUEUE = "notes-" + UUID.randomUUID();
    private static final List<String> HEARD = new CopyOnWriteArrayList<>();
    private static ConfigurableApplicationContext app;

    static class Notes {
        @Idempotent(bizType = "byContent", settings = "key-rule=all-parameters")
        public String byContent(MessageLite note) {
            return UUID.randomUUID().toString();
        }

        @Idempotent(bizType = "byMessage", keyExpression = "#note")
        public String byMessage(MessageLite note) {
            return UUID.randomUUID().toString();
        }

        @Idempotent(bizType = "byId", keyExpression = "#id")
        public String byId(String id, MessageLite note) {
            return UUID.randomUUID().toString();
        }

        @Idempotent(bizType = "inList", settings = {"key-rule=all-parameters", "noise=/notes/1/nonce"})
        public String inList(List<Note> notes) {
            return UUID.randomUUID().toString();
        }

        @RabbitListener(queues = "#{notesQueue.name}")
        @Idempotent(bizType = "heard", keyExpression = "#note")
        public void hear(Note note) {
            HEARD.add(note.getText());
        }
    }

    static class Broker {
        @Bean
        Queue notesQueue() {
            return new Queue(QUEUE);
        }

        @Bean
        MessageConverter notesConverter() {
            return new SimpleMessageConverter() {
                @Override
                public Object fromMessage(Message message) {
                    try {
                        return Note.parseFrom(message.getBody());
                    } catch (InvalidProtocolBufferException e) {
                        throw new MessageConversionException("no note", e);
                    }
                }
            };
        }
    }

    private final String order = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        app = Apps.start(List.of(), List.of(Notes.class, Broker.class), "nebis.idempotent.service=message-changes",
                "nebis.idempotent.effects=external", "nebis.idempotent.scope=public",
                "nebis.idempotent.record-expire-hours=24", "nebis.idempotent.on-finished=replay",
                "spring.rabbitmq.addresses=amqp://admin:admin-secret@" + System.getenv("NEBIS_TEST_RABBITMQ"));
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private Function<MessageLite, String> method(String name) {
        Notes notes = app.getBean(Notes.class);
        return switch (name) {
            case "byContent" -> notes::byContent;
            case "byMessage" -> notes::byMessage;
            default -> note -> notes.byId(order, note);
        };
    }

    private Note note(String text, String... names) {
        Note.Builder note = Note.newBuilder().setOrder(order).setText(text).addSteps(-1).addSteps(2).setRate(0.5);
        Stream.of(names).forEach(name -> note.putAmounts(name, 5));
        return note.clone().setInner(note).build();
    }

    /** Has only the interface of the lite runtime, which cannot be on one class path with the full one. */
    private static MessageLite lite(Note note) {
        return (MessageLite) Proxy.newProxyInstance(Note.class.getClassLoader(), new Class<?>[] {MessageLite.class},
                (proxy, method, arguments) -> method.invoke(note, arguments));
    }

    @ParameterizedTest
    @ValueSource(strings = {"byContent", "byMessage", "byId"})
    void aRetryAtAnInstanceWithMoreFieldsAndOtherNamesIsReplayed(String name) throws Exception {
        Note note = note("tea", "a");
        String first = method(name).apply(EarlierNote.parseFrom(note.toByteArray()));
        assertThat(method(name).apply(note)).isEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"byContent", "byMessage", "byId"})
    void aRetryAtAnInstanceWithFewerFieldsIsReplayed(String name) throws Exception {
        Note note = note("tea", "a");
        String first = method(name).apply(note);
        assertThat(method(name).apply(EarlierNote.parseFrom(note.toByteArray()))).isEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"byContent", "byMessage"})
    void aFieldThatTheInstanceDoesNotKnowStillCounts(String name) throws Exception {
        String first = method(name).apply(EarlierNote.parseFrom(note("tea", "a").toByteArray()));
        assertThat(method(name).apply(EarlierNote.parseFrom(note("tea", "b").toByteArray()))).isNotEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"byContent", "byMessage", "byId"})
    void theOrderOfAMapInALiteMessageDoesNotCount(String name) {
        String first = method(name).apply(lite(note("tea", "b", "a")));
        assertThat(method(name).apply(lite(note("tea", "a", "b")))).isEqualTo(first);
    }

    @Test
    void noiseIsFoundInTheMessagesOfAList() {
        Notes notes = app.getBean(Notes.class);
        Note plain = note("tea");
        Note noisy = plain.toBuilder().setNonce("1").build();
        String first = notes.inList(List.of(plain, plain));
        assertThat(notes.inList(List.of(plain, noisy))).isEqualTo(first);
        assertThat(notes.inList(List.of(noisy, plain))).isNotEqualTo(first);
    }

    @Test
    void aListenerRunsEqualMessagesOnceWhateverTheOrderOfTheirMaps() {
        for (Note note : List.of(note("tea", "b", "a"), note("tea", "a", "b"), note("last"))) {
            app.getBean(RabbitTemplate.class).send(QUEUE, new Message(note.toByteArray()));
        }
        await().atMost(Apps.PATIENCE).until(() -> HEARD.contains("last"));
        assertThat(HEARD).containsExactly("tea", "last");
    }
}
