// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentKey;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Nebis guesses neither what makes two calls the same, nor whose records they are. */
class KeyDeclarationsTest {
    private static final String NEBIS = "nebis.idempotent.";
    private static final String DISABLED = NEBIS + "enabled=false";
    private static final AtomicInteger RUNS = new AtomicInteger();

    private String service = "keys-" + App.unique();

    static class Stock {
        @Idempotent(bizType = "deductTea", effects = "external", settings = "compare=request")
        public int deduct(String item, int count) {
            return RUNS.incrementAndGet();
        }
    }

    @RestController
    static class Refunds {
        @PostMapping("/refunds")
        @Idempotent(bizType = "refundByNumber", effects = "external", keyExpression = "#number")
        public int refund(@RequestParam String number) {
            return RUNS.incrementAndGet();
        }
    }

    @RestController
    static class Orders {
        @PostMapping(path = "/orders", headers = "Idempotency-Key")
        @Idempotent(bizType = "orderWithKey", effects = "external")
        public int order(@IdempotentKey @RequestHeader("Idempotency-Key") String key, @RequestParam String item) {
            return RUNS.incrementAndGet();
        }

        @PostMapping(path = "/orders", headers = "!Idempotency-Key")
        @Idempotent(bizType = "orderWithoutKey", effects = "external", window = "30s",
                settings = "on-finished=replay")
        public int orderFromOldPage(@RequestParam String item) {
            return RUNS.incrementAndGet();
        }
    }

    static class Careless {
        @Idempotent(keyExpression = "#order", retryableExceptions = ArithmeticException.class)
        public void pay(String order) { }

        @Idempotent(effects = "external", window = "5")
        public void submit(String form) { }

        @Idempotent(effects = "external", window = "5s")
        final void unreachable(String form) { }
    }

    @SpringBootConfiguration
    static class PointsApplication { }

    @SpringBootConfiguration
    static class ShippingApplication { }

    static class Paid {
        @Idempotent(bizType = "pointsOrShipping", effects = "external", keyExpression = "#order", scope = "public",
                recordExpireHours = 72)
        public void onPaid(String order) {
            RUNS.incrementAndGet();
        }
    }

    @BeforeEach
    void reset() {
        RUNS.set(0);
    }

    @Test
    void aServiceWithoutAKeyIsRefusedBecauseItWouldSkipAnEqualCall() {
        try (App plain = start(List.of(Stock.class), DISABLED)) {
            plain.bean(Stock.class).deduct("tea", 1);
            assertThat(plain.bean(Stock.class).deduct("tea", 1)).isEqualTo(2);
        }
        assertThatThrownBy(() -> start(List.of(Stock.class))).hasMessageContainingAll("Stock.deduct()", "has no key",
                "settings = {\"compare=request\", \"key-rule=all-parameters\"}");

        // The refused start has stored no key rule that this one would change.
        start(List.of(Stock.class), NEBIS + "operations.deductTea.key-from-header=Idempotency-Key").close();
    }

    @Test
    void statingAllParametersKeepsTheRecordsWithoutAnAcceptance() {
        String replays = NEBIS + "on-finished=replay";
        try (App implicit = start(List.of(Stock.class), NEBIS + "profile=article", replays)) {
            assertThat(implicit.bean(Stock.class).deduct("tea", 1)).isOne();
            try (App explicit = start(List.of(Stock.class), NEBIS + "operations.deductTea.key-rule=all-parameters",
                    replays)) {
                assertThat(explicit.bean(Stock.class).deduct("tea", 1)).isOne();
                assertThat(explicit.bean(Stock.class).deduct("milk", 1)).isEqualTo(2);
            }
            assertThat(implicit.bean(Stock.class).deduct("milk", 1)).isEqualTo(2);
        }
    }

    @Test
    void aKeyFromTheArgumentsNeedsARetentionAndAScope() {
        String retention = NEBIS + "record-expire-hours=72";
        String scope = NEBIS + "scope=public";
        assertThatThrownBy(() -> start(List.of(Refunds.class), scope))
                .hasMessageContainingAll("for how long", "recordExpireHours = 24").hasMessageNotContaining("scope");
        assertThatThrownBy(() -> start(List.of(Refunds.class), retention))
                .hasMessageContainingAll("two users", "scope = \"caller\"").hasMessageNotContaining("for how long");
        for (String enabled : List.of("false", "true")) {
            try (App app = start(List.of(Refunds.class), retention, scope, NEBIS + "enabled=" + enabled)) {
                RUNS.set(0);
                app.post("/refunds?number=7", "", "X-User-Id", "first");
                app.post("/refunds?number=7", "", "X-User-Id", "second");
                assertThat(RUNS).hasValue(enabled.equals("true") ? 1 : 2);
            }
        }
    }

    @Test
    void aKeyFromAHeaderNeedsNeitherAndAPageWithoutOneCanHaveAWindow() {
        try (App app = start(List.of(Orders.class))) {
            String key = App.unique();
            assertReplays(app.post("/orders?item=tea", "", "Idempotency-Key", key),
                    app.post("/orders?item=tea", "", "Idempotency-Key", key));
            assertReplays(app.post("/orders?item=tea", ""), app.post("/orders?item=tea", ""));
            assertThat(RUNS).hasValue(2);
        }
    }

    @Test
    void oneErrorListsAllProblemsOfAllMethods() {
        assertThatThrownBy(() -> start(List.of(Stock.class, Refunds.class, Careless.class))).hasMessageContainingAll(
                "Stock.deduct()", "Refunds.refund()", "window is '5'", "a final method",
                "@Idempotent(effects = \"external\", keyExpression = \"#order\", recordExpireHours = 24, "
                        + "retryableExceptions = {java.lang.ArithmeticException.class}, scope = \"caller\")");
    }

    @Test
    void twoApplicationsNeverShareAnOperationUnasked() {
        service = null;
        List<Class<?>> shipping = List.of(ShippingApplication.class, Paid.class);
        try (App points = start(List.of(PointsApplication.class, Paid.class))) {
            assertThatThrownBy(() -> start(shipping)).message().containsSubsequence("PointsApplication",
                    "the same service, set previous-service: unnamed", "`service`");
            for (String setting : List.of(DISABLED, NEBIS + "service=shipping")) {
                try (App other = start(shipping, setting)) {
                    RUNS.set(0);
                    other.bean(Paid.class).onPaid("order");
                    assertThat(RUNS).hasValue(1);
                }
            }
            points.bean(Paid.class).onPaid("order");
            try (App renamed = start(shipping, NEBIS + "previous-service=unnamed")) {
                renamed.bean(Paid.class).onPaid("order");
            }
            assertThat(RUNS).hasValue(2);
        }
    }

    private App start(List<Class<?>> beans, String... properties) {
        SpringApplicationBuilder application = App.withoutRetention(beans);
        if (service != null) {
            application.properties(NEBIS + "service=" + service);
        }
        return new App(application.properties(properties).run());
    }
}
