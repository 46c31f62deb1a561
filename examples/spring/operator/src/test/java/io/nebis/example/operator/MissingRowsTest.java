// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOperator.Entry;
import io.nebis.spring.IdempotentOperator.Result;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.NotExecutedException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** A method saves a booking, pays with the provider's key, loses the reply, and rolls back. */
class MissingRowsTest {
    private static final String INSERT = "INSERT INTO bookings VALUES (?)";
    private static final List<String> SENT = new CopyOnWriteArrayList<>();
    private static ConfigurableApplicationContext context;
    private static IdempotentOperator operator;
    private static Bookings bookings;
    private static JdbcTemplate jdbc;

    static class Bookings {
        @Autowired Bank bank;
        @Autowired JdbcTemplate rows;

        @Transactional
        @Idempotent(bizType = "book", effects = Effects.EXTERNAL, keyExpression = "#id", scope = "public")
        public Bank.Transfer book(String id) {
            rows.update(INSERT, id);
            return bank.send(IdempotentContext.current().providerKey(), 100);
        }

        @Transactional
        @Idempotent(bizType = "bookAndAsk", effects = Effects.EXTERNAL, keyExpression = "#id", scope = "public",
                outcomeResolver = "findBooking")
        public Bank.Transfer bookAndAsk(String id) {
            rows.update(INSERT, id);
            return bank.send(IdempotentContext.current().providerKey(), 100);
        }

        @Idempotent(bizType = "tip", effects = Effects.EXTERNAL, keyExpression = "#id", scope = "public",
                settings = "on-unknown=retry")
        public void tip(String id) {
            SENT.add(IdempotentContext.current().providerKey());
            if (SENT.size() == 1) {
                throw new NotExecutedException("the card was declined");
            }
            bank.send(id, 1);
        }

        @Transactional
        @Idempotent(bizType = "note", effects = Effects.DATABASE, keyExpression = "#id", scope = "public",
                window = "1m")
        public String note(String id) {
            return IdempotentContext.current().providerKey();
        }
    }

    static class Beans {
        /** It repairs only the bookings whose id says so. */
        @Bean
        IdempotentOutcomeResolver findBooking(Bank bank, JdbcTemplate rows) {
            return question -> {
                Finding paid = Finding.happened(bank.find(question.providerKey()).orElseThrow());
                if (!question.key().startsWith("repair")) {
                    return paid;
                }
                rows.update(INSERT, question.key());
                return paid.withRowsRepaired();
            };
        }
    }

    @BeforeAll
    static void start() {
        context = Shop.builder(Shop.CREATE_TABLES).sources(Bookings.class, Beans.class).run();
        operator = context.getBean(IdempotentOperator.class);
        bookings = context.getBean(Bookings.class);
        jdbc = context.getBean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE bookings (id VARCHAR(20))");
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    private static int rowsOf(String id) {
        return jdbc.queryForObject("SELECT COUNT(*) FROM bookings WHERE id = ?", Integer.class, id);
    }

    @Test
    void anOperatorConfirmsTheRows() {
        assertThatThrownBy(() -> bookings.book("by hand")).isInstanceOf(UncheckedIOException.class);
        assertThat(rowsOf("by hand")).isZero();
        Entry held = operator.find("book", "by hand").get(0);
        assertThat(held.rowsMissing()).isTrue();
        Bank.Transfer paid = context.getBean(Bank.class).find(held.providerKey()).orElseThrow();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> operator.settle(held, Finding.happened(paid), "ada", "seen"))
                .withMessageContaining("a success without its rows");

        jdbc.update(INSERT, "by hand");
        assertThat(operator.settle(held, Finding.happened(paid).withRowsRepaired(), "ada", "seen"))
                .isEqualTo(Result.DONE);
        assertThat(bookings.book("by hand")).isEqualTo(paid);
    }

    @Test
    void aResolverThatFindsOnlyThePaymentLeavesTheRequestHeld() {
        for (String id : List.of("retried", "asked")) {
            assertThatThrownBy(() -> bookings.bookAndAsk(id)).isInstanceOf(UncheckedIOException.class);
        }
        assertThatThrownBy(() -> bookings.bookAndAsk("retried")).isInstanceOfSatisfying(IdempotentException.class,
                refusal -> assertThat(refusal.getProblem()).isEqualTo("outcome-unknown"));
        assertThat(operator.ask(operator.find("bookAndAsk", "asked").get(0), "ada", "check"))
                .isEqualTo(Result.UNDECIDED);
        assertThat(operator.held(null).entries()).map(Entry::key).contains("retried", "asked");
    }

    @Test
    void aResolverThatWritesTheRowsSettlesTheRequest() {
        assertThatThrownBy(() -> bookings.bookAndAsk("repair")).isInstanceOf(UncheckedIOException.class);
        assertThat(bookings.bookAndAsk("repair").cents()).isEqualTo(100);
        assertThat(rowsOf("repair")).isOne();
    }

    @Test
    void theProvidersKeyIsNewOnlyAfterAFailureWithoutAnEffect() {
        assertThatThrownBy(() -> bookings.tip("t")).isInstanceOf(NotExecutedException.class);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> bookings.tip("t")).isInstanceOf(UncheckedIOException.class);
        }
        assertThat(SENT.get(1)).matches("[0-9a-f]{32}").isNotEqualTo(SENT.get(0)).isEqualTo(SENT.get(2));
        assertThat(operator.find("tip", "t").get(0).rowsMissing()).isFalse();
        assertThat(IdempotentContext.current().providerKey()).matches("[0-9a-f]{32}");
    }

    @Test
    void aWindowThatCommitsWithItsRecordHasNoKeyForAProvider() {
        assertThatThrownBy(() -> bookings.note("n")).isInstanceOf(IdempotentException.class)
                .hasMessageContaining("call the provider in a step");
    }
}
