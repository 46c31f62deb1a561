// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Table;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** What a retry sees of "database" steps that write nothing, roll back or take an entity. */
class StepValuesTest {
    private static final AtomicInteger PRICES = new AtomicInteger();
    private static ConfigurableApplicationContext context;
    private static Steps steps;
    private static Shop shop;
    private static Supplier<Object> body;
    private final String order = UUID.randomUUID().toString();

    @Entity
    @Table(name = "tx_purchases")
    public static class Purchase {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        private Long id;
        private String state = "new";
    }

    static class Steps {
        @PersistenceContext
        private EntityManager entities;

        @IdempotentStep("plain")
        public int plain() {
            return PRICES.incrementAndGet();
        }

        @Transactional(readOnly = true)
        @IdempotentStep("readOnly")
        public int readOnly() {
            return PRICES.incrementAndGet();
        }

        @Transactional
        @IdempotentStep("atomic")
        public int atomic(boolean rollsBack) {
            if (rollsBack) {
                TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            }
            return PRICES.incrementAndGet();
        }

        @Transactional
        @IdempotentStep("create")
        public String create(Purchase purchase) {
            entities.persist(purchase);
            return purchase.state;
        }

        @Transactional
        @IdempotentStep("pay")
        public void pay(Purchase purchase, boolean saves) {
            purchase.state = "paid";
            if (saves) {
                entities.merge(purchase);
            }
        }
    }

    static class Draft {
        List<Purchase> purchases;
    }

    static class Drafts {
        @Transactional
        @IdempotentStep("draft")
        public Draft draft() {
            return new Draft();
        }

        @Idempotent(bizType = "drafts", keyExpression = "#p0", scope = "public", steps = "draft")
        public void open(String order) { }
    }

    static class Shop {
        @Idempotent(bizType = "quote", keyExpression = "#p0", scope = "public",
                steps = {"plain", "readOnly", "atomic", "create"})
        public Object quote(String order) {
            return body.get();
        }

        @Idempotent(bizType = "buy", keyExpression = "#p0", scope = "public", steps = {"atomic", "create", "pay"})
        public Object buy(String order) {
            return body.get();
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) {
        context = Application.on(Application.Server.POSTGRES, true, folder).sources(Steps.class, Shop.class).run();
        context.getBean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS tx_purchases (id SERIAL8, state TEXT)");
        steps = context.getBean(Steps.class);
        shop = context.getBean(Shop.class);
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @BeforeEach
    void reset() {
        PRICES.set(0);
    }

    private void interrupt(String step, StepFault fault, Consumer<String> request) {
        context.getBean(IdempotentRecords.class).failStep(step, fault);
        assertThatThrownBy(() -> request.accept(order)).hasMessageContaining("a test has interrupted");
    }

    @Test
    void valuesWithoutWritesAreKept() {
        body = () -> List.of(steps.plain(), steps.readOnly(), steps.atomic(false), steps.create(new Purchase()));
        interrupt("quote.create", StepFault.BEFORE, shop::quote);
        interrupt("quote.create", StepFault.AFTER, shop::quote);
        assertThat(shop.quote(order)).isEqualTo(List.of(1, 2, 3, "new"));
    }

    @Test
    void aStepThatReturnsAnEntityStopsTheStart(@TempDir Path folder) {
        assertThatThrownBy(() -> Application.on(Application.Server.POSTGRES, true, folder)
                .sources(Drafts.class).properties("logging.level.root=off").run().close())
                .hasMessageContaining("Drafts.draft(): the step returns the JPA entity Purchase");
    }

    @Test
    void aValueAfterARollbackIsReplayed() {
        body = () -> steps.atomic(true) + steps.create(new Purchase());
        interrupt("buy.create", StepFault.AFTER, shop::buy);
        assertThat(shop.buy(order)).isEqualTo("1new");
    }

    @Test
    void aCallersTransactionCannotHoldTheSteps() {
        body = () -> steps.create(new Purchase());
        assertThatThrownBy(() -> context.getBean(TransactionTemplate.class).execute(status -> shop.buy(order)))
                .hasFieldOrPropertyWithValue("problem", "unfinished");
        assertThat(shop.buy(order)).isEqualTo("new");
    }

    @Test
    void aChangeToAReplayedEntityMustBeSaved() {
        AtomicBoolean saves = new AtomicBoolean();
        body = () -> {
            Purchase purchase = new Purchase();
            steps.create(purchase);
            steps.pay(purchase, saves.get());
            return purchase.id;
        };
        interrupt("buy.create", StepFault.AFTER, shop::buy);
        assertThatThrownBy(() -> shop.buy(order)).hasMessageContaining("has set Purchase.state without saving it");
        saves.set(true);
        interrupt("buy.pay", StepFault.AFTER, shop::buy);
        assertThat(context.getBean(JdbcTemplate.class).queryForObject("SELECT state FROM tx_purchases WHERE id = ?",
                String.class, shop.buy(order))).isEqualTo("paid");
    }
}
