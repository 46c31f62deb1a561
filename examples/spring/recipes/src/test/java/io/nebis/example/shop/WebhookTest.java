// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import io.nebis.example.shop.webhook.Notice;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

class WebhookTest extends ShopFixture {
    private static final String SECRET = "test-secret";

    private void topUp(String id) {
        jdbc.update("INSERT INTO top_ups VALUES (?, 'ann', 500)", id);
    }

    /** Returns the HTTP status. */
    private int deliver(String topUpId, String state, String secret) throws Exception {
        byte[] body = json.writeValueAsBytes(new Notice("pay-" + topUpId, state, topUpId, 500, System.nanoTime()));
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
        return web.perform(post("/webhooks/payments").contentType("application/json").content(body)
                .header("X-Signature", HexFormat.of().formatHex(mac.doFinal(body))))
                .andReturn().getResponse().getStatus();
    }

    private long balance() {
        return number("SELECT COALESCE(SUM(cents), 0) FROM accounts");
    }

    @Test
    void noCrashDoublesOrLosesAPayment() {
        crashTest.of(key -> deliver(key, "PAID", SECRET)).given(this::topUp)
                .twoWays(key -> web.perform(get("/payments/return?paymentId=pay-" + key).sessionAttr("userId", "ann")))
                .effect("balance", this::balance).forbidOperator().verify();
    }

    @Test
    void aForgedOrPendingNoticeDoesNotUseUpTheKey() throws Exception {
        topUp("first");
        assertThat(deliver("first", "PAID", "wrong")).isEqualTo(401);
        assertThat(deliver("first", "PENDING", SECRET)).isEqualTo(200);
        assertThat(balance()).isZero();
        assertThat(deliver("first", "PAID", SECRET)).isEqualTo(200);
        assertThat(deliver("first", "PAID", "wrong")).isEqualTo(401);
        assertThat(balance()).isEqualTo(500);
    }

    @Test
    void redeliveriesCreditOnce() throws Exception {
        topUp("first");
        assertThat(fiveAtOnce(() -> deliver("first", "PAID", SECRET))).contains(200).isSubsetOf(200, 503);
        assertThat(deliver("first", "PAID", SECRET)).isEqualTo(200);
        assertThat(balance()).isEqualTo(500);
    }

    @Test
    void aNoticeThatArrivesBeforeItsTopUpIsNotAcknowledged() throws Exception {
        assertThat(deliver("first", "PAID", SECRET)).isEqualTo(503);
        topUp("first");
        assertThat(deliver("first", "PAID", SECRET)).isEqualTo(200);
        assertThat(balance()).isEqualTo(500);
    }
}
