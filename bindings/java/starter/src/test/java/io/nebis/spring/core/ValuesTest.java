// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import tools.jackson.databind.json.JsonMapper;

/** Duplicates get the declared type, in another JVM and with either version of Jackson. */
@ExtendWith(OutputCaptureExtension.class)
class ValuesTest {
    private static final Order ORDER = new Order(9007199254740993L, new BigDecimal("1.50"),
            OffsetDateTime.parse("2026-01-02T03:04:05.123456+08:00"));
    private static final Page<Order> PAGE = new PageImpl<>(List.of(ORDER), PageRequest.of(2, 1, Sort.by("id")), 9);

    record Order(long id, BigDecimal amount, OffsetDateTime at) { }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Card.class))
    interface Payment { }

    record Card(String digits) implements Payment { }

    interface Receipt { }

    record Paper(int number) implements Receipt { }

    static class Account {
        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        private long id;

        public long getId() {
            return id;
        }
    }

    static class Savings extends Account {
        public int getRate() {
            return 2;
        }
    }

    abstract static class Crud<T> {
        @Idempotent(settings = "key-rule=all-parameters")
        public List<T> save(T entity) {
            return List.of(entity);
        }
    }

    static class Shop extends Crud<Order> {
        private final AtomicInteger runs = new AtomicInteger();

        @Idempotent(settings = "key-rule=all-parameters")
        public R<Page<Order>> page(Set<HttpStatus> unordered) {
            return ran(R.ok(PAGE));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public ResponseEntity<Map<Long, List<Order>>> entity(int key) {
            return ran(ResponseEntity.accepted().eTag("\"1\"").body(Map.of(1L, List.of(ORDER))));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public R<Payment> payment(int key) {
            return ran(R.ok(new Card("4242")));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public Receipt receipt(int key) {
            return ran(new Paper(3));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public Optional<Order> optional(boolean present) {
            return ran(Optional.of(ORDER).filter(order -> present));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public Account account(int key) {
            Account account = new Account();
            account.id = 7;
            return ran(account);
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public Object untyped(int which) {
            return ran(Arrays.asList(null, "", new byte[] {0, -1}, ResponseEntity.noContent().build()).get(which));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public List<Object> mixed(int key) {
            return ran(List.of(new Paper(1), 2L, ORDER));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public List<Receipt> unreadable(int key) {
            return ran(List.of(new Receipt() {
                public int getNumber() {
                    return 1;
                }
            }));
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public List<Account> lossy(int key) {
            return List.of(new Savings() { });
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public Object unwritable(int key) {
            return ran(InputStream.nullInputStream());
        }

        @Idempotent(settings = "key-rule=all-parameters")
        public String large(int key) {
            return ran("x".repeat(300_000));
        }

        public int runs() {
            return runs.get();
        }

        private <T> T ran(T value) {
            runs.incrementAndGet();
            return value;
        }
    }

    static class Jackson3 {
        @Bean
        JsonMapper jsonMapper() {
            return JsonMapper.builder().build();
        }
    }

    /** The first instance of {@link #anotherJvmGetsTheDeclaredTypes}. */
    public static void main(String[] arguments) {
        try (var context = onFile(Path.of(arguments[0]), Shop.class)) {
            assertValues(context.getBean(Shop.class));
        }
    }

    @Test
    void anotherJvmGetsTheDeclaredTypes(@TempDir Path folder) throws IOException, InterruptedException {
        Path output = folder.resolve("output");
        Process first = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx384m",
                "-Dnebis.library.path=" + System.getProperty("nebis.library.path"),
                "-cp", System.getProperty("java.class.path"), getClass().getName(), folder.toString())
                .redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertThat(first.waitFor(5, TimeUnit.MINUTES)).isTrue();
            assertThat(first.exitValue()).as(Files.readString(output)).isZero();
            assertThat(output).content().doesNotContain("in native method");
        } finally {
            first.destroyForcibly();
        }
        for (Class<?> mapper : List.of(Shop.class, Jackson3.class)) {
            try (var context = onFile(folder, mapper)) {
                assertValues(context.getBean(Shop.class));
                assertThat(context.getBean(Shop.class).runs()).isZero();
            }
        }
    }

    @Test
    void jackson3StoresValuesToo() {
        try (var context = Contexts.inMemory(Shop.class, Jackson3.class).run()) {
            Shop shop = context.getBean(Shop.class);
            assertValues(shop);
            int runs = shop.runs();
            assertValues(shop);
            assertThat(shop.runs()).isEqualTo(runs);
        }
    }

    @Test
    void aValueThatCannotBeReplayedStillRunsOnce(CapturedOutput log) {
        try (var context = Contexts.inMemory(Shop.class).run()) {
            Shop shop = context.getBean(Shop.class);
            for (IntFunction<?> call : List.<IntFunction<?>>of(shop::unreadable, shop::unwritable, shop::large)) {
                assertThat(call.apply(1)).isNotNull();
                assertProblem("done-not-stored", () -> call.apply(1));
            }
            assertThat(shop.runs()).isEqualTo(3);
            assertThat(shop.lossy(1)).hasSize(1);
            assertProblem("done-not-stored", () -> shop.lossy(1));
            assertThat(log).contains("unreadable() cannot be read back", "unwritable() cannot be written",
                    "lossy() changes when it is read back");
        }
    }

    private static ConfigurableApplicationContext onFile(Path folder, Class<?> more) {
        return Contexts.of(Shop.class, more).properties("nebis.idempotent.datasources.primary.driver=sqlite",
                "nebis.idempotent.on-finished=replay", // however long the next start takes
                "nebis.idempotent.datasources.primary.path=" + folder.resolve("nebis.db"), Applications.CREATE_SCHEMA)
                .run();
    }

    private static void assertValues(Shop shop) {
        assertThat(shop.save(ORDER)).containsExactly(ORDER);
        Page<Order> page = shop.page(new HashSet<>(List.of(HttpStatus.values()))).getData();
        assertThat(page).containsExactly(ORDER);
        assertThat(page.getPageable()).isEqualTo(PAGE.getPageable());
        assertThat(page.getTotalElements()).isEqualTo(9);
        assertThat(shop.entity(1))
                .isEqualTo(ResponseEntity.accepted().eTag("\"1\"").body(Map.of(1L, List.of(ORDER))));
        assertThat(shop.payment(1).getData()).isEqualTo(new Card("4242"));
        assertThat(shop.receipt(1)).isEqualTo(new Paper(3));
        assertThat(shop.mixed(1)).containsExactly(new Paper(1), 2L, ORDER);
        assertThat(shop.optional(true)).contains(ORDER);
        assertThat(shop.optional(false)).isEmpty();
        assertThat(shop.account(1).getId()).isEqualTo(7);
        assertThat(IntStream.range(0, 4).mapToObj(shop::untyped).toList())
                .containsExactly(null, "", new byte[] {0, -1}, ResponseEntity.noContent().build());
    }
}
