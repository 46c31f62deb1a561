// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.Applications;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BusinessFieldsTest {
    private static final String SECTION = "nebis.idempotent.operations.pay.";

    @TempDir
    private Path folder;

    public record Payment(String order, String card) { }

    static class Payments {
        @Idempotent(bizType = "pay", keyExpression = "#key", businessFields = {"order=#payment.order", "card=#p1.card"})
        public String pay(String key, Payment payment) {
            return "paid";
        }
    }

    @Test
    void storesTheFieldsOfAnnotationAndProperties() throws IOException {
        assertThat(stored(SECTION + "business-fields.card=#payment.card.replaceAll('^.{4}', 'x')",
                SECTION + "business-fields.broken=#payment.missing", "nebis.idempotent.business-fields.other=#refund",
                "nebis.idempotent.businessFields.shopKey=#key"))
                .contains("\t.card=x-2222\t.order=订单-1\t.shopKey=k1\n");
    }

    @Test
    void redactsFields() throws IOException {
        assertThat(stored(SECTION + "redact=/payment/card")).contains("\t.card=***\t.order=订单-1\n");
    }

    @Test
    void refusesAnUnknownParameter() {
        assertThatThrownBy(() -> stored(SECTION + "business-fields.order=#paymnt.order"))
                .hasStackTraceContaining("the business field 'order' uses #paymnt");
    }

    /** Returns the bytes of the record files as text. */
    private String stored(String... properties) throws IOException {
        try (var context = Contexts.of(Payments.class).properties(properties).properties(Applications.CREATE_SCHEMA,
                Applications.PER_CALLER,
                "nebis.idempotent.datasources.primary.url=sqlite:" + folder.resolve("records.db")).run()) {
            assertThat(context.getBean(Payments.class).pay("k1", new Payment("订单-1", "4111-2222"))).isEqualTo("paid");
            assertThat(context.getBean(Payments.class).pay("k2", null)).isEqualTo("paid");
        }
        StringBuilder text = new StringBuilder();
        try (var files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                text.append(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            }
        }
        return text.toString();
    }
}
