// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** One start names all the methods that cannot have steps in a transaction. */
class RefusedOrdersTest {
    static class Refused {
        @Transactional(isolation = Isolation.REPEATABLE_READ)
        @Idempotent(bizType = "snapshot", effects = "database", keyExpression = "#order", steps = "charge")
        public void onASnapshot(String order) { }

        @Transactional(propagation = Propagation.MANDATORY)
        @Idempotent(bizType = "mandatory", effects = "database", keyExpression = "#order", steps = "charge")
        public void inItsCallersTransaction(String order) { }

        @Transactional
        @Idempotent(bizType = "inside", effects = "database", keyExpression = "#order", steps = "charge",
                settings = "claim=inside")
        public void claimingInside(String order) { }

        @Transactional
        @Idempotent(bizType = "elsewhere", effects = "database", keyExpression = "#order", steps = "charge",
                settings = "datasource-name=other")
        public void withRecordsElsewhere(String order) { }

        @Idempotent(bizType = "bare", effects = "database", keyExpression = "#order", steps = "charge")
        public void withoutATransaction(String order) { }

        @Transactional
        @Idempotent(bizType = "undeclared", keyExpression = "#order", steps = "charge")
        public void withoutEffects(String order) { }

        @Transactional
        @Idempotent(bizType = "joined", effects = "database", keyExpression = "#order", steps = {"fee", "reserve"})
        public void withAJoiningStep(String order) { }
    }

    static class Stock {
        @Transactional
        @IdempotentStep(value = "reserve", effects = "database")
        public void reserve(String order) { }
    }

    private static void assertRefusals(String url) {
        assertThatThrownBy(() -> Shop.on(url, false, "refused", Refused.class, Stock.class, Bank.class)
                .run("--nebis.idempotent.datasources.other.driver=memory").close())
                .hasMessageContainingAll("needs the isolation READ_COMMITTED", "remove the propagation MANDATORY",
                        "remove claim: inside", "its rows must commit with its record",
                        "no @Transactional that writes", "it has steps and a transaction",
                        "would join its request's transaction")
                .hasMessageNotContaining("bookFee");
    }

    @Test
    void onPostgres() {
        assertRefusals(Shop.url("POSTGRES"));
    }

    @Test
    void onH2() {
        assertRefusals(Shop.H2);
    }
}
