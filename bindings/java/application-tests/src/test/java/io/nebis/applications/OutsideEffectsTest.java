// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A rollback is no evidence about an effect outside its transaction. */
class OutsideEffectsTest {
    private static volatile Runnable work;
    private static App app;
    private static Services services;
    private static JdbcTemplate jdbc;

    private final String key = App.unique();

    static class Services {
        @Transactional
        @Idempotent(bizType = "outsideBook", effects = "database", keyExpression = "#order")
        public void book(String order) {
            work.run();
        }

        @Idempotent(bizType = "outsideSend", window = "1h")
        public void send(String order) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void paySeparately(String order) {
            jdbc.update("INSERT INTO ledger VALUES (?)", order);
        }

        @IdempotentStep(value = "pay", effects = "database")
        public void payStep(String order) {
            payUnseen(order);
        }
    }

    static class Shop {
        @Idempotent(bizType = "outsideCheckout", keyExpression = "#order", steps = "pay")
        public void checkout(String order) {
            services.payStep(order);
            work.run();
        }
    }

    @BeforeAll
    static void start() {
        app = App.start(List.of(Services.class, Shop.class), "nebis.idempotent.scope=public");
        services = app.bean(Services.class);
        jdbc = app.bean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS ledger (entry VARCHAR(64) NOT NULL)");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @Test
    void aSecondTransactionIsNotRepeatedAfterTheCallersRollback() {
        work = () -> services.paySeparately(key);
        rollBackAround(() -> services.book(key));
        catchThrowable(() -> services.book(key));
        assertThat(payments()).isOne();
    }

    @Test
    void aSecondTransactionMarksTheRecordAgainstATakeOverUnlessItIsNoEffect() {
        String marked = "SELECT count(*) FROM idempotent_record WHERE biz_type LIKE 'outsideBook%' AND status = 0 "
                + "AND outcome_ref = 'nebis:transaction-ended'";
        work = () -> {
            IdempotentContext.current().withoutEffect(() -> services.paySeparately("a log row"));
            assertThat(jdbc.queryForObject(marked, Integer.class)).isZero();
            services.paySeparately(key);
            assertThat(jdbc.queryForObject(marked, Integer.class)).isOne();
        };
        services.book(key);
        services.book(key);
        assertThat(payments()).isOne();
    }

    @Test
    void anExceptionAfterASecondTransactionIsReplayed() {
        work = () -> {
            services.paySeparately(key);
            throw new IllegalStateException("no stock");
        };
        assertThatThrownBy(() -> services.book(key)).hasMessage("no stock");
        assertThatThrownBy(() -> services.book(key)).hasMessage("no stock");
        assertThat(payments()).isOne();
    }

    @Test
    void aFinishedStepWithoutAVisibleWriteIsNotRepeated() {
        work = () -> {
            throw new IllegalStateException("a passing error");
        };
        assertThatThrownBy(() -> app.bean(Shop.class).checkout(key)).isInstanceOf(RuntimeException.class);
        work = () -> { };
        app.bean(Shop.class).checkout(key);
        assertThat(payments()).isOne();
    }

    @Test
    void aMethodWithOnlyAWindowKeepsItAfterAFailure() {
        work = () -> {
            payUnseen(key);
            throw new IllegalStateException("after the effect");
        };
        assertThatThrownBy(() -> services.send(key)).hasMessage("after the effect");
        assertThatThrownBy(() -> services.send(key)).isInstanceOf(RuntimeException.class);
        assertThat(payments()).isOne();
    }

    private static void payUnseen(String order) {
        CompletableFuture.runAsync(() -> services.paySeparately(order), task -> new Thread(task).start()).join();
    }

    private static void rollBackAround(Runnable call) {
        app.bean(TransactionTemplate.class).executeWithoutResult(status -> {
            call.run();
            status.setRollbackOnly();
        });
    }

    private int payments() {
        return jdbc.queryForObject("SELECT count(*) FROM ledger WHERE entry = ?", Integer.class, key);
    }
}
