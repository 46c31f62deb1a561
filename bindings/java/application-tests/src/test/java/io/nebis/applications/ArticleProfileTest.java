// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentKey;
import io.nebis.spring.IdempotentKeyGenerator;
import io.nebis.spring.IdempotentResponseProducer;
import io.nebis.spring.IdempotentTokenService;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The original design's annotations, extensions and settings, with the set-up that the manual gives for them. */
class ArticleProfileTest {
    private static final Path PAGE = Path.of("../../../docs/original-design.md");
    private static volatile Supplier<Envelope> work;
    private static App app;
    private static JdbcTemplate jdbc;

    private final String order = App.unique();

    public record Envelope(int code, String text) { }

    public record Purchase(String orderId, long userId) { }

    @RestController
    static class Orders {
        @PostMapping("/plain")
        @Idempotent
        public Envelope plain(@RequestBody Purchase request) {
            return work.get();
        }

        @PostMapping("/parameter")
        @Idempotent(bizType = "articleParameter")
        public Envelope parameter(@RequestBody Purchase request, @IdempotentKey("orderId") String orderId) {
            return work.get();
        }

        @PostMapping("/expression")
        @Idempotent(bizType = "articleExpression", keyExpression = "#request.orderId + ':' + #request.userId")
        public Envelope expression(@RequestBody Purchase request) {
            return work.get();
        }

        @PostMapping("/token")
        @Idempotent(bizType = "articleToken", keyFromHeader = "X-Idempotent-Token", lockExpireMillis = 30_000)
        public Envelope token(@RequestBody Purchase request) {
            return work.get();
        }

        @PostMapping("/generator")
        @Idempotent(bizType = "articleGenerator", keyGenerator = "bySequenceNumber")
        public Envelope generator(@RequestBody Purchase request) {
            return work.get();
        }
    }

    static class Extensions {
        @Bean
        IdempotentKeyGenerator bySequenceNumber() {
            return invocation -> invocation.header("bizSeqNo");
        }

        @Bean
        IdempotentResponseProducer busy() {
            return (invocation, duplicate) -> new Envelope(409, duplicate.getProblem());
        }
    }

    static class ChineseName {
        @Idempotent(bizType = "下单", effects = "external", window = "5s")
        public void place(String order) { }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        Path setUp = Files.writeString(folder.resolve("set-up.yml"),
                Files.readString(PAGE).split("```yaml\n")[1].split("```")[0]);
        app = App.start(List.of(Orders.class, Extensions.class), "spring.config.name=original-design",
                "nebis.idempotent.scope=caller",
                "spring.config.import=file:" + setUp, "spring.datasource.url=" + App.MYSQL,
                "nebis.idempotent.budget-millis=5s", "nebis.idempotent.table-name=article_records");
        jdbc = app.bean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS article_orders (id VARCHAR(64))");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private Envelope write() {
        jdbc.update("INSERT INTO article_orders VALUES (?)", order);
        return new Envelope(200, IdempotentContext.getRequestId());
    }

    private int rows() {
        return jdbc.queryForObject("SELECT count(*) FROM article_orders WHERE id = ?", Integer.class, order);
    }

    private HttpResponse<String> post(String path, String... headers) {
        return app.post(path + "?orderId=" + order, "{'orderId':'" + order + "','userId':1}", headers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/parameter", "/expression", "/token", "/generator"})
    void eachKindOfKeyRunsOnce(String path) {
        String[] headers = {"X-Idempotent-Token", app.bean(IdempotentTokenService.class).createToken(),
            "bizSeqNo", order, "X-Request-Id", "trace-1"};
        work = this::write;
        HttpResponse<String> first = post(path, headers);
        assertThat(first.body()).isEqualTo("{\"code\":200,\"text\":\"trace-1\"}");
        App.assertReplays(first, post(path, headers));
        assertThat(rows()).isOne();
    }

    @Test
    void anIllegalArgumentAfterAWriteIsFinal() {
        work = () -> {
            write();
            throw new IllegalArgumentException("no such coupon");
        };
        assertThat(post("/expression").statusCode()).isEqualTo(post("/expression").statusCode()).isEqualTo(500);
        assertThat(rows()).isOne();
    }

    @Test
    void theProducerAnswersADuplicateAndARequestWithoutAnIdGetsOne() {
        work = () -> {
            assertThat(CompletableFuture.supplyAsync(() -> post("/expression")).join().body()).contains("in-progress");
            return write();
        };
        assertThat(post("/expression").body()).containsPattern("\"text\":\"[0-9a-f]{32}\"");
        assertThat(IdempotentContext.getRequestId()).isEmpty();
    }

    @Test
    void theErrorForAnotherAlphabetSaysAscii() {
        assertThatThrownBy(() -> App.start(List.of(ChineseName.class))).hasStackTraceContaining("ASCII letters");
    }
}
