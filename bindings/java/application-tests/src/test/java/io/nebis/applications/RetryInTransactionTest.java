// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** An aspect without an order runs inside the method's transaction, which a failure has marked for a rollback. */
class RetryInTransactionTest {
    private static final Set<String> TRIED = ConcurrentHashMap.newKeySet();

    static class Ledger {
        @Autowired private JdbcTemplate jdbc;

        @Transactional
        @Idempotent(effects = "database", keyExpression = "#entry", scope = "public")
        public void book(String entry) {
            if (TRIED.add(entry)) {
                throw new ArithmeticException("the first try fails");
            }
            jdbc.update("INSERT INTO retried VALUES (?)", entry);
        }
    }

    @Aspect
    static class Retry {
        @Around("within(io.nebis.applications.RetryInTransactionTest.Ledger)")
        Object twice(ProceedingJoinPoint call) throws Throwable {
            try {
                return call.proceed();
            } catch (ArithmeticException first) {
                return call.proceed();
            }
        }
    }

    @Test
    void itsSecondTryNeverReportsARowThatIsRolledBack() {
        String entry = App.unique();
        try (App app = App.start(List.of(Ledger.class, Retry.class))) {
            JdbcTemplate jdbc = app.bean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE IF NOT EXISTS retried (entry VARCHAR(64) NOT NULL)");
            assertThatThrownBy(() -> app.bean(Ledger.class).book(entry)).hasMessageContaining("@Order(2000)");
            app.bean(Ledger.class).book(entry);
            app.bean(Ledger.class).book(entry);
            assertThat(jdbc.queryForList("SELECT entry FROM retried", String.class)).containsOnlyOnce(entry);
        }
    }
}
