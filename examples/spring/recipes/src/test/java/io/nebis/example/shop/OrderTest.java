// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.jsonPath;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import io.nebis.example.shop.common.R;
import io.nebis.example.shop.order.Cart;
import io.nebis.spring.StepFault;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;

class OrderTest extends ShopFixture {
    private MockHttpServletRequestBuilder order(String user, String key, String card) throws IOException {
        return request(user, "/orders", new Cart("tea", card)).header("Idempotency-Key", key);
    }

    private List<String> statuses() {
        return jdbc.queryForList("SELECT status FROM orders", String.class);
    }

    @Test
    void noCrashDoublesOrLosesAnOrderOrItsPayment() {
        // [crash-test]
        crashTest.of(key -> send(order("ann", key, "visa"))).anotherUser(key -> send(order("bob", key, "visa")))
                .onDeath(key -> jdbc.update("UPDATE products SET cents = cents + 1"))
                .effect("orders", () -> statuses().size())
                .effect("charges", () -> provider.amounts("charges").size())
                .effect("logged", () -> number("SELECT COUNT(*) FROM provider_calls"))
                .effect("paid", () -> Collections.frequency(statuses(), "PAID"))
                .forbidOperator().verify();
        // [/crash-test]
    }

    @Test
    void fiveClicksPayOneOrder() throws Exception {
        List<R<?>> responses = fiveAtOnce(() -> send(order("ann", "first", "visa")));
        R<?> replay = send(order("ann", "first", "visa"));
        assertThat(responses).contains(replay).allMatch(one -> one.equals(replay) || "in-progress".equals(one.data()));
        assertThat(statuses()).containsExactly("PAID");
        assertThat(provider.amounts("charges")).containsExactly(500L);
    }

    @Test
    void anotherCardNeedsANewKey() throws Exception {
        R<?> declined = send(order("ann", "first", "blocked"));
        assertThat(declined.code()).isEqualTo(402);
        assertThat(send(order("ann", "first", "blocked"))).isEqualTo(declined);
        assertThat(send(order("ann", "first", "visa")).data()).isEqualTo("mismatch");
        assertThat(send(order("ann", "second", "visa")).code()).isEqualTo(200);
        assertThat(statuses()).containsExactly("PAID");
    }

    @Test
    void aRetryKeepsTheFirstPrice() throws Exception {
        records.failStep("placeOrder.charge", StepFault.IN);
        web.perform(order("ann", "first", "visa")).andExpect(status().isServiceUnavailable());
        jdbc.update("UPDATE products SET cents = 600");
        assertThat(send(order("ann", "first", "visa")).code()).isEqualTo(200);
        assertThat(provider.amounts("charges")).containsExactly(500L);
    }

    @Test
    void theCatchAllHandlerDoesNotReportAChargedOrderAsFailed() throws Exception {
        jdbc.execute("ALTER TABLE orders ADD CONSTRAINT unpaid CHECK (status <> 'PAID')");
        try {
            web.perform(order("ann", "first", "visa"))
                    .andExpect(status().isServiceUnavailable())
                    .andExpect(jsonPath("data").value("unfinished"));
        } finally {
            jdbc.execute("ALTER TABLE orders DROP CONSTRAINT unpaid");
        }
        assertThat(send(order("ann", "first", "visa")).code()).isEqualTo(200);
        assertThat(provider.amounts("charges")).containsExactly(500L);
    }
}
