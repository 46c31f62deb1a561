// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.example.admin.R;
import io.nebis.spring.Idempotent;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.web.bind.annotation.PostMapping;

/** What start-up makes of {@code failure-expression}. */
@ExtendWith(OutputCaptureExtension.class)
class FailureDeclarationsTest {
    private static final String GENERAL = "nebis.idempotent.failure-expression=#result.code != 200";

    static class Shop {
        @Idempotent(bizType = "order", effects = "database", window = "1h")
        public R<String> order(String id, boolean works) {
            return works ? R.ok(App.unique()) : R.fail(App.unique());
        }

        @Idempotent(bizType = "view", effects = "database", window = "1h")
        public String view(String id) {
            return App.unique();
        }

        @Idempotent(bizType = "note", effects = "database", window = "1h")
        public void note(String id) { }

        @Idempotent(bizType = "charge", effects = "external", window = "1h")
        public R<String> charge(String id) {
            return R.fail(App.unique());
        }
    }

    static class OtherShapes {
        record Reply(String code, String msg) { }

        record Country(String code) { }

        @Idempotent(effects = "database", window = "1h")
        public boolean flag(String id) {
            return false;
        }

        @Idempotent(effects = "database", window = "1h")
        public Reply reply(String id) {
            return null;
        }

        @Idempotent(effects = "database", window = "1h")
        public Country country(String id) {
            return null;
        }

        @Idempotent(effects = "database", window = "1h")
        public Object anything(String id) {
            return null;
        }

        @PostMapping("/notify")
        @Idempotent(effects = "database", keyExpression = "#payment", scope = "public")
        public String webhook(String payment) {
            return "fail";
        }
    }

    @Test
    void oneErrorNamesEachDatabaseMethodThatMayReturnAFailure() {
        assertThatThrownBy(() -> App.start(List.of(Shop.class, OtherShapes.class)))
                .hasMessageContainingAll("Shop.order()", "flag()", "reply()", "webhook()",
                        "failureExpression = \"!#result\"", "nebis.idempotent.failure-expression")
                .hasMessageNotContainingAny("view()", "note()", "charge()", "country()", "anything()");
    }

    @Test
    void anEnvelopeOrAnOpenTypeThatTheGeneralExpressionDoesNotFitStopsTheStart() {
        assertThatThrownBy(() -> App.start(List.of(Shop.class, OtherShapes.class), GENERAL))
                .hasMessageContainingAll("flag()", "no public 'code'", "anything()")
                .hasMessageNotContainingAny("order()", "view()", "country()");
    }

    @Test
    void theGeneralExpressionServesOnlyDatabaseMethods() {
        try (App app = start(GENERAL)) {
            Shop shop = app.bean(Shop.class);
            String id = App.unique();
            assertThat(shop.order(id, false)).usingRecursiveComparison().isNotEqualTo(shop.order(id, false));
            assertThat(shop.order(id, true)).usingRecursiveComparison().isEqualTo(shop.order(id, true));
            assertThat(shop.view(id)).isEqualTo(shop.view(id));
            assertThat(shop.charge(id)).usingRecursiveComparison().isEqualTo(shop.charge(id));
        }
    }

    @Test
    void anOwnExpressionThatCannotApplyStopsTheStart() {
        assertThatThrownBy(() -> start("nebis.idempotent.operations.order.failure-expression=#result.status != 200"))
                .hasMessageContaining("R has no public 'status'");
        assertThatThrownBy(() -> start("nebis.idempotent.operations.charge.failure-expression=none"))
                .hasMessageContaining("call markNotExecuted()");
    }

    @Test
    void aGeneralNoneWarnsOfAnEnvelope(CapturedOutput log) {
        start(App.NO_FAILURES).close();
        assertThat(log.getOut().lines()).filteredOn(line -> line.contains("seem to return failures")).singleElement()
                .asString().contains("#result.", "Shop.order()").doesNotContain("view()", "charge()");
    }

    private static App start(String... properties) {
        return App.start(List.of(Shop.class), properties);
    }
}
