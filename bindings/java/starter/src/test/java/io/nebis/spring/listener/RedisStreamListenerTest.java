// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static io.nebis.spring.listener.BrokerCases.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.stream.StreamListener;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamMessageListenerContainerOptions;

/** A listener interface whose container Nebis does not know, on a real Redis. */
class RedisStreamListenerTest {
    @ImportAutoConfiguration({DataRedisAutoConfiguration.class, NebisListenerAutoConfiguration.class})
    static class Redis { }

    static class Keyless implements StreamListener<String, MapRecord<String, String, String>> {
        private final List<String> done = new CopyOnWriteArrayList<>();

        @Override
        @Idempotent(bizType = "like")
        public void onMessage(MapRecord<String, String, String> message) {
            done.add(message.getValue().get("item"));
        }

        public List<String> done() {
            return done;
        }
    }

    static class ById extends Keyless {
        @Override
        @Idempotent(bizType = "like", keyExpression = "#message.id.value", scope = "public")
        public void onMessage(MapRecord<String, String, String> message) {
            super.onMessage(message);
        }
    }

    /** Reads two equal messages, and then all of the stream again with a third. */
    private static List<String> readTwice(Class<? extends Keyless> type, boolean withNebis) {
        try (var context = Applications.builder(type, Redis.class).properties(Applications.MEMORY,
                "logging.level.root=off", "nebis.idempotent.enabled=" + withNebis,
                "spring.data.redis.url=redis://default:admin-secret@" + Applications.server("REDIS")).run()) {
            StringRedisTemplate redis = context.getBean(StringRedisTemplate.class);
            Keyless listener = context.getBean(type);
            String stream = "likes-" + UUID.randomUUID();
            for (List<String> items : List.of(List.of("tea", "tea", "first end"), List.of("second end"))) {
                items.forEach(item -> redis.opsForStream().add(stream, Map.of("item", item)));
                var container = StreamMessageListenerContainer.create(redis.getRequiredConnectionFactory(),
                        StreamMessageListenerContainerOptions.builder().pollTimeout(Duration.ofMillis(50)).build());
                container.receive(StreamOffset.fromStart(stream), listener);
                container.start();
                await().atMost(PATIENCE).until(() -> listener.done().containsAll(items));
                container.stop();
            }
            return listener.done();
        }
    }

    @Test
    void aListenerMustNameItsKeyBecauseEqualMessagesBothCount() {
        assertThat(readTwice(Keyless.class, false)).filteredOn("tea"::equals).hasSize(4);
        assertThatThrownBy(() -> readTwice(Keyless.class, true)).hasMessageContaining("it must name its key");
    }

    @Test
    void equalMessagesBothRunAndNeitherRunsAgain() {
        assertThat(readTwice(ById.class, true)).containsExactly("tea", "tea", "first end", "second end");
    }
}
