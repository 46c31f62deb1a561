// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashPlan;
import io.nebis.spring.test.CrashReport;
import io.nebis.spring.test.CrashTest;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.IncompleteEventPublications;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

@AutoConfigureCrashTest(calls = {Messenger.class, Bank.class})
@Import({NoticeCases.Fakes.class, NoticeCases.PlainListener.class})
@DirtiesContext
abstract class NoticeCases {
    private static final AtomicInteger MESSAGES = new AtomicInteger();
    private static final AtomicInteger CHARGES = new AtomicInteger();

    @Autowired CrashTest crashTest;
    @Autowired JdbcTemplate jdbc;
    @Autowired Orders orders;
    @Autowired Redelivery redelivery;
    @Autowired IncompleteEventPublications publications;
    @Autowired ApplicationEventPublisher events;
    @Autowired TransactionTemplate transactions;
    @Autowired PlainListener plainListener;

    static class Fakes {
        @Bean
        Messenger messenger() {
            return orderId -> MESSAGES.incrementAndGet();
        }

        @Bean
        Bank bank() {
            return orderId -> CHARGES.incrementAndGet();
        }
    }

    record Placed(String orderId) { }

    /** Sends its first message, but does not learn that. */
    static class PlainListener {
        private final AtomicInteger sent = new AtomicInteger();

        @TransactionalEventListener
        public void send(Placed placed) {
            if (sent.incrementAndGet() == 1) {
                throw new IllegalStateException("the mail server did not reply");
            }
        }

        public int sent() {
            return sent.get();
        }
    }

    private long count(String rows) {
        return jdbc.queryForObject("SELECT count(*) FROM " + rows, Long.class);
    }

    private CrashPlan plan(CrashTest.Action request) {
        return crashTest.of(request).effect("orders", () -> count("notice_orders"));
    }

    private void awaitDeliveries() {
        await().atMost(Duration.ofMinutes(2)).pollDelay(Duration.ZERO)
                .until(() -> count("EVENT_PUBLICATION WHERE COMPLETION_DATE IS NULL") == 0);
    }

    private long deliveredNotices() {
        publications.resubmitIncompletePublications(any -> true);
        awaitDeliveries();
        return count("notice_inbox");
    }

    @Test
    void aNoticeThatMayBeRepeatedIsNeverLost() {
        plan(orders::place).repeatableEffect("messages", MESSAGES::get).forbidOperator().verify();
    }

    @Test
    void aNoticeThatMayBeLostIsNeverRepeated() {
        plan(orders::placeQuietly).optionalEffect("messages", MESSAGES::get).forbidOperator().verify();
    }

    @Test
    void aPublishedNoticeArrivesOnceAlsoIfItIsDeliveredAgain() {
        plan(orders::placeAndPublish).effect("notices", this::deliveredNotices).forbidOperator().verify();
        long notices = deliveredNotices();
        jdbc.update("UPDATE EVENT_PUBLICATION SET COMPLETION_DATE = NULL, PUBLICATION_DATE = '2020-01-01 00:00:00'");
        redelivery.deliverAgain();
        awaitDeliveries();
        assertThat(count("notice_inbox")).isEqualTo(notices);
    }

    @Test
    void modulithAlsoRepeatsAPlainTransactionalListener() {
        transactions.executeWithoutResult(status -> events.publishEvent(new Placed("order")));
        assertThat(plainListener.sent()).isEqualTo(1);
        publications.resubmitIncompletePublications(one -> one.getEvent() instanceof Placed);
        awaitDeliveries();
        assertThat(plainListener.sent()).isEqualTo(2);
    }

    @Test
    void aPaymentNeedsAnOperatorOnlyBetweenItsMarkAndItsCommit() {
        CrashReport report = plan(orders::placeAndPay).effect("charges", CHARGES::get).verify();
        assertThat(report.rows()).filteredOn(row -> row.verdict() != CrashReport.Verdict.OK)
                .extracting(row -> row.scenario().replaceFirst("die |fail ", ""))
                .containsOnly("before Bank.charge()", "after Bank.charge()", "at the return of placeAndPay()",
                        "before commit");
    }
}
