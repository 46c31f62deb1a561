// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.WithoutEffect;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Work in the background, and work that is declared harmless where it is defined. */
@ExtendWith(OutputCaptureExtension.class)
class HarmlessMethodsTest {
    private static volatile Runnable work;
    private static App app;

    private final String key = App.unique();

    @EnableAsync
    static class Audit {
        private static void write() {
            app.bean(JdbcTemplate.class).update("INSERT INTO harmless_audit VALUES (1)");
        }

        @WithoutEffect
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void now() {
            write();
        }

        @Async
        @WithoutEffect
        public CompletableFuture<Void> later() {
            write();
            return CompletableFuture.completedFuture(null);
        }

        @Async
        public CompletableFuture<Void> undeclared() {
            return later();
        }
    }

    static class Orders {
        @Transactional
        @Idempotent(bizType = "audited", effects = "database", keyExpression = "#order")
        public String place(String order) {
            work.run();
            return "placed";
        }

        @Async
        @Idempotent(bizType = "inBackground", effects = "external", keyExpression = "#order")
        public void ship(String order) {
            work.run();
        }
    }

    @BeforeAll
    static void start() {
        app = App.start(List.of(Audit.class, Orders.class), "nebis.idempotent.scope=public", App.NO_FAILURES,
                "logging.level.io.nebis.spring.core=info");
        app.bean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS harmless_audit (id INT)");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private String retryAfter(Runnable audit) {
        work = () -> {
            audit.run();
            throw new IllegalStateException("sold out");
        };
        assertThatThrownBy(() -> app.bean(Orders.class).place(key)).hasMessage("sold out");
        work = () -> { };
        return app.bean(Orders.class).place(key);
    }

    @Test
    void aRetryRunsAfterAHarmlessTransaction() {
        assertThat(retryAfter(app.bean(Audit.class)::now)).isEqualTo("placed");
    }

    @Test
    void aRetryRunsAfterAHarmlessTask() {
        assertThat(retryAfter(() -> app.bean(Audit.class).later().join())).isEqualTo("placed");
    }

    @Test
    void anUndeclaredTaskHoldsTheKey() {
        assertThatThrownBy(() -> retryAfter(() -> app.bean(Audit.class).undeclared().join()))
                .isInstanceOfSatisfying(IdempotentException.class,
                        held -> assertThat(held.getProblem()).isEqualTo("outcome-unknown"));
    }

    @Test
    void aRepeatInTheBackgroundIsNoError(CapturedOutput log) {
        CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        work = mayEnd::join;
        app.bean(Orders.class).ship(key);
        app.bean(Orders.class).ship(key);
        await().atMost(App.PATIENCE).until(() -> log.getOut().contains("A repeat of ship() did not run"));
        mayEnd.complete(null);
        assertThat(log.getOut()).doesNotContain("Unexpected exception occurred invoking async method");
    }
}
