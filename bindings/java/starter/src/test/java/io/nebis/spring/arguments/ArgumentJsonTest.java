// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.EventObject;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.activemq.command.ActiveMQBytesMessage;
import org.apache.activemq.command.ActiveMQMapMessage;
import org.apache.activemq.command.ActiveMQTextMessage;
import org.apache.rocketmq.common.message.MessageExt;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.stereotype.Service;

@SuppressWarnings("serial")
class ArgumentJsonTest {
    private static final ArgumentJson JSON = new ArgumentJson();

    interface Command { }

    record Line(String sku, BigDecimal amount, byte[] data, Instant at) implements Command { }

    record Cart(Set<Line> lines, Object extra, EventObject event) { }

    @Service
    static class Publisher {
        final UUID state = UUID.randomUUID();
    }

    static class Paid extends ApplicationEvent {
        private final long orderId;

        Paid(Object source, long orderId, long millis) {
            super(source, Clock.fixed(Instant.ofEpochMilli(millis), ZoneOffset.UTC));
            this.orderId = orderId;
        }
    }

    static Cart cart() throws IOException {
        return new Cart(Set.of(new Line("b", new BigDecimal("1.50"), new byte[] {1}, Instant.EPOCH),
                new Line("a", new BigDecimal("100"), null, null)),
                new ObjectMapper().readTree("{\"z\":[{\"b\":null,\"a\":[]}],\"B\":1.0,\"é\":{}}"),
                new EventObject("source"));
    }

    @Test
    void digestsAreThoseOfRelease020() throws IOException {
        assertThat(digest(cart()))
                .isEqualTo("8026c20e95e12024e7e8b2904b631b6cda8d10d3cc6b61d562651713ba259eaf");
        assertThat(ArgumentSubstitutes.hashChanged(Cart.class)).isFalse();
    }

    @Test
    void aSetIsInTheOrderOfItsElementsAsJson() throws IOException {
        Set<Object> mixed = Set.of("a", "a b", "a\"", "a#", "\n", "\u001f", "é", 10, 9L, -1, true);
        assertThat(JSON.write(new String[] {"set"}, new boolean[] {true}, new Object[] {mixed})).asString(UTF_8)
                .isEqualTo("""
                        {"set":["\\n","\\u001F","a b","a","a#","a\\"","é",-1,10,9,true]}""");
    }

    @Test
    void anEventIsHashedWithoutItsTimeAndPublisher() throws IOException {
        assertThat(digest(new Paid(new Publisher(), 7, 1))).isEqualTo(digest(new Paid(new Publisher(), 7, 2)))
                .isNotEqualTo(digest(new Paid(new Publisher(), 8, 1)));
        assertThat(digest(new PayloadApplicationEvent<>(new Publisher(), 7)))
                .isEqualTo(digest(new PayloadApplicationEvent<>(new Publisher(), 7)))
                .isNotEqualTo(digest(new PayloadApplicationEvent<>(new Publisher(), 8)));
        assertThat(digest(new EventObject(new Publisher()))).isEqualTo(digest(new EventObject(new Publisher())));
        assertThat(ArgumentSubstitutes.hashChanged(Paid.class)).isTrue();
    }

    @Test
    void aSourceThatIsDataIsHashed() throws IOException {
        assertThat(digest(new Paid(cart(), 0, 1))).isEqualTo(digest(new Paid(cart(), 0, 2)))
                .isNotEqualTo(digest(new Paid(new Cart(null, 1, null), 0, 1)));
    }

    @Test
    void rocketMqMessagesAreHashedByPayload() throws IOException {
        assertThat(digest(rocketMq("paid", 7, 1))).isEqualTo(digest(rocketMq("paid", 7, 2)))
                .isNotIn(digest(rocketMq("paid", 8, 1)), digest(rocketMq("cancelled", 7, 1)));
        assertThat(ArgumentSubstitutes.hashChanged(MessageExt.class)).isTrue();
    }

    @Test
    void jmsMessagesAreHashedByPayload() throws IOException, JMSException {
        for (int kind = 0; kind < 3; kind++) {
            assertThat(digest(jms(7, 1).get(kind))).isEqualTo(digest(jms(7, 2).get(kind)))
                    .isNotEqualTo(digest(jms(8, 1).get(kind)));
        }
        ActiveMQBytesMessage bytes = (ActiveMQBytesMessage) jms(7, 1).get(0);
        digest(bytes);
        assertThat(bytes.readInt()).isEqualTo(7);
    }

    @Test
    void anUploadThatHasBeenHashedIsNotReadAgain() throws IOException {
        AtomicInteger reads = new AtomicInteger();
        MockMultipartFile file = new MockMultipartFile("file", new byte[] {1}) {
            @Override
            public InputStream getInputStream() throws IOException {
                reads.incrementAndGet();
                return super.getInputStream();
            }
        };
        List<Object> files = List.of(file, new MockMultipartFile("file", new byte[] {2}));
        String shared = FileDigests.sharedIn(() -> {
            FileDigests.read(file);
            return digest(files);
        });
        assertThat(reads).hasValue(1);
        assertThat(shared).isEqualTo(digest(files));
        assertThat(reads).hasValue(2);
    }

    private static List<Message> jms(int body, int delivery) throws JMSException {
        var bytes = new ActiveMQBytesMessage();
        bytes.writeInt(body);
        bytes.reset();
        var text = new ActiveMQTextMessage();
        text.setText("order " + body);
        var map = new ActiveMQMapMessage();
        map.setInt("order", body);
        List.of(bytes, text, map).forEach(message -> message.setRedeliveryCounter(delivery));
        return List.of(bytes, text, map);
    }

    private static MessageExt rocketMq(String tag, int body, int delivery) {
        MessageExt message = new MessageExt();
        message.setTags(tag);
        message.setBody(new byte[] {(byte) body});
        message.setQueueOffset(delivery);
        message.setReconsumeTimes(delivery);
        return message;
    }

    private static String digest(Object value) throws IOException {
        return JSON.digest(JSON.tree(value));
    }
}
