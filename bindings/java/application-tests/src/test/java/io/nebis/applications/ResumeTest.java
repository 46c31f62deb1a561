// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

/** {@code onAbandoned = "resume"} without a bean of that name. */
class ResumeTest {
    private static final List<String> SHIPPED = new CopyOnWriteArrayList<>();
    private static final CountDownLatch BOTH_RESUMED = new CountDownLatch(2);

    static class Steps {
        @IdempotentStep(value = "charge", effects = "external")
        public void charge() { }

        @IdempotentStep(value = "ship", effects = "external")
        public void ship(String order) throws InterruptedException {
            BOTH_RESUMED.countDown();
            if (BOTH_RESUMED.await(App.PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                SHIPPED.add(order);
            }
        }
    }

    static class Orders {
        @Autowired Steps steps;

        @Idempotent(bizType = "resumed", keyExpression = "#order", steps = {"charge", "ship"}, onAbandoned = "resume")
        public void place(String order) throws InterruptedException {
            steps.charge();
            steps.ship(order);
        }
    }

    private static App start(String scope) {
        return App.start(List.of(Steps.class, Orders.class), "nebis.idempotent.scope=" + scope, App.NO_FAILURES,
                "nebis.idempotent.scheduler-interval-millis=2s", "nebis.idempotent.lock-expire-millis=5s",
                "nebis.idempotent.budget-millis=1s", "nebis.idempotent.service=resumed-" + scope);
    }

    @Test
    void requestsAreResumedSeveralAtATime() {
        List<String> orders = List.of(App.unique(), App.unique());
        try (App app = start("public")) {
            for (String order : orders) {
                app.bean(IdempotentRecords.class).failStep("resumed.charge", StepFault.AFTER);
                assertThatThrownBy(() -> app.bean(Orders.class).place(order)).hasMessageContaining("interrupted");
            }
            await().atMost(App.PATIENCE).untilAsserted(() -> {
                assertThat(SHIPPED).containsExactlyInAnyOrderElementsOf(orders);
                assertThat(app.bean(IdempotentOperator.class).unfinished(null).entries()).isEmpty();
            });
        }
    }

    @Test
    void aTenantNeedsTheApplicationsBean() {
        assertThatThrownBy(() -> start("tenant")).hasStackTraceContaining("cannot restore a tenant");
    }
}
