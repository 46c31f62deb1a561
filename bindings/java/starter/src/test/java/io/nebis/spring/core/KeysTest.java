// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentKey;
import io.nebis.spring.IdempotentTokenService;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.domain.PageRequest;
import org.springframework.http.HttpStatus;
import tools.jackson.databind.json.JsonMapper;

/** Which calls count as the same request. Each method returns the number of its run, or its key. */
class KeysTest {
    private static final ThreadLocal<String> USER = new ThreadLocal<>();
    private static ConfigurableApplicationContext context;
    private static Keys keys;

    sealed interface Movement { }

    record Deposit(int amount) implements Movement { }

    record Withdrawal(int amount) implements Movement { }

    record Order(Long id, Order parent) {
        public long getNow() {
            return System.nanoTime();
        }
    }

    static class Login {
        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        private final String password;
        @JsonIgnore
        private final transient long receivedAt = System.nanoTime();
        private Login next;

        Login(String password) {
            this.password = password;
        }

        public long getAge() {
            return System.nanoTime() - receivedAt;
        }
    }

    interface Api {
        @Idempotent(bizType = "inherited")
        String inherited(@IdempotentKey("parent.id") Order order);
    }

    static class Keys implements Api {
        private final AtomicInteger runs = new AtomicInteger();

        @Idempotent(settings = "key-rule=all-parameters")
        public int any(Object argument) {
            return runs.incrementAndGet();
        }

        @Override
        public String inherited(Order order) {
            return key();
        }

        @Idempotent
        public String parts(@IdempotentKey Object left, @IdempotentKey Object right) {
            return key();
        }

        @Idempotent(keyExpression =
                "order-#{#order.parent.id}/#{#root.args[1].seq}/#{@environment.getProperty('zone')}")
        public String template(Order order, Map<String, Object> more) {
            return key();
        }

        @Idempotent(keyExpression = "#a0 + #p1")
        public String sum(int left, int right) {
            return key();
        }

        @Idempotent(keyExpression = "#order.typo")
        public String typo(Order order) {
            return key();
        }

        @Idempotent(keyExpression = "#id", settings = "key-required=false")
        public int optional(String id) {
            return runs.incrementAndGet();
        }

        @Idempotent(bizType = "overridden", keyExpression = "#order.id")
        public String overridden(Order order) {
            return key();
        }

        @Idempotent(keyFromHeader = "event-id")
        public String consume(ConsumerRecord<String, String> message) {
            return key();
        }

        @Idempotent(bizType = "signed", keyFromToken = "X-Idempotent-Token")
        public int signed(@org.springframework.messaging.handler.annotation.Header("X-Idempotent-Token") String token) {
            return runs.incrementAndGet();
        }

        private static String key() {
            return IdempotentContext.current().attempt().key();
        }
    }

    static class Callers implements IdempotentCallerResolver {
        @Override
        public String principal() {
            return USER.get();
        }
    }

    @BeforeAll
    static void start() {
        context = Contexts.perCaller(Keys.class, Callers.class).properties("zone=eu",
                "nebis.idempotent.max-request-bytes=1MiB",
                "nebis.idempotent.operations.overridden.key-expression=#order.parent.id",
                "nebis.idempotent.token.keys.k1.secret=" + UUID.randomUUID()).run();
        keys = context.getBean(Keys.class);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @BeforeEach
    void signOut() {
        USER.remove();
    }

    @Test
    void differentArgumentsAreDifferentRequests() {
        List<Object> arguments = List.of(new Login("a"), new Login("b"), new Deposit(5), new Withdrawal(5),
                List.of(new Deposit(5)), List.of(new Withdrawal(5)), 9007199254740993L, 9007199254740992L, "1", 1,
                "a\0b", "a\0c", "\ud800", "\ud801", new byte[] {1}, new byte[] {2}, Double.NaN, Optional.of("x"),
                Optional.of("y"), LocalDate.of(2026, 1, 1), LocalDate.of(2026, 1, 2), List.of(1, 2), List.of(2, 1),
                new Order(1L, null), new Order(2L, null), Map.of("a", 1), Map.of("a", 2), PageRequest.of(0, 5),
                PageRequest.of(1, 5), JsonMapper.shared().readTree("[7]"), JsonMapper.shared().readTree("[8]"));
        List<Integer> runs = arguments.stream().map(keys::any).toList();
        assertThat(runs).doesNotHaveDuplicates();
        assertThat(arguments.stream().map(keys::any)).isEqualTo(runs);
    }

    @Test
    void equalArgumentsAreOneRequest() {
        assertThat(keys.any(new Login("same"))).isEqualTo(keys.any(new Login("same")));
        assertThat(keys.any(new LinkedHashSet<>(List.of("a", "b"))))
                .isEqualTo(keys.any(new LinkedHashSet<>(List.of("b", "a"))));
        assertThat(keys.any(new byte[5_000_000])).isEqualTo(keys.any(new byte[5_000_000]));
        assertProblem("key-missing", () -> keys.any(null));
    }

    @Test
    void objectsThatReferToEachOtherAreComparedByTheirFields() {
        assertThat(keys.any(cycleOf("a", "b"))).isEqualTo(keys.any(cycleOf("a", "b")))
                .isNotEqualTo(keys.any(cycleOf("a", "c")));
        assertThat(keys.any(Set.of(cycleOf("a", "b")))).isEqualTo(keys.any(Set.of(cycleOf("a", "b"))));
    }

    private static Login cycleOf(String first, String second) {
        Login cycle = new Login(first);
        cycle.next = new Login(second);
        cycle.next.next = cycle;
        return cycle;
    }

    @Test
    void argumentsHaveLimits() {
        Login chain = new Login("a");
        Login last = chain;
        for (int depth = 0; depth < 1100; depth++) {
            last.next = new Login("b");
            last = last.next;
        }
        assertProblem("misconfigured", () -> keys.any(chain));
        assertProblem("body-too-large", () -> keys.any("x".repeat(2_000_000)));
    }

    @Test
    void partsCannotRunIntoEachOther() {
        assertThat(keys.parts("1:2", "3")).isNotEqualTo(keys.parts("1", "2:3"));
        assertThat(keys.parts(new BigDecimal("100.0"), HttpStatus.OK)).isEqualTo("100:OK");
        assertThat(keys.parts(new Login("a"), 1)).matches("[0-9a-f]{64}:1");
        assertProblem("key-missing", () -> keys.parts(" ", "3"));
        assertProblem("key-invalid", () -> keys.parts("x".repeat(5000), "3"));
    }

    @Test
    void anInterfaceMayCarryTheAnnotations() {
        assertThat(keys.inherited(new Order(1L, new Order(2L, null)))).isEqualTo("2");
        assertProblem("key-missing", () -> keys.inherited(new Order(1L, null)));
    }

    @Test
    void expressionsAreSpel() {
        Order order = new Order(1L, new Order(2L, null));
        assertThat(keys.template(order, Map.of("seq", "七"))).isEqualTo("order-2/七/eu");
        assertProblem("key-missing", () -> keys.template(order, Map.of()));
        assertThat(keys.sum(1, 2)).isEqualTo("3");
        assertProblem("misconfigured", () -> keys.typo(order));
    }

    @Test
    void aRequestWithoutAKeyMayRunUnprotected() {
        assertThat(keys.optional(null)).isNotEqualTo(keys.optional(null));
        assertThat(keys.optional("a")).isEqualTo(keys.optional("a"));
    }

    @Test
    void theConfigurationOverridesTheAnnotation() {
        assertThat(keys.overridden(new Order(1L, new Order(2L, null)))).isEqualTo("2");
    }

    @Test
    void aMessageIsTheSameAtAnotherOffset() {
        for (int offset = 0; offset < 2; offset++) {
            ConsumerRecord<String, String> message = new ConsumerRecord<>("orders", 0, offset, "key", "paid");
            message.headers().add("event-id", new byte[] {-1, 2});
            assertThat(keys.consume(message)).isEqualTo("ff02");
        }
    }

    @Test
    void eachCallerHasItsOwnKeys() {
        USER.set("ada");
        int first = keys.any("shared");
        USER.set("bob");
        assertThat(keys.any("shared")).isNotEqualTo(first);
        USER.set("ada");
        assertThat(keys.any("shared")).isEqualTo(first);
    }

    @Test
    void aSignedTokenBelongsToItsCaller() {
        USER.set("ada");
        String token = context.getBean(IdempotentTokenService.class).createToken("signed");
        assertThat(keys.signed(token)).isEqualTo(keys.signed(token));
        USER.set("bob");
        assertProblem("token-foreign", () -> keys.signed(token));
    }
}
