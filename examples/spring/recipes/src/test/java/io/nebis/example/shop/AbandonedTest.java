// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import io.nebis.example.shop.order.Cart;
import io.nebis.example.shop.refund.Refund;
import io.nebis.spring.StepFault;
import org.junit.jupiter.api.Test;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

/** Nebis looks for abandoned requests sooner than by default. The context is closed, so it resumes no other test's. */
@TestPropertySource(properties = {"nebis.idempotent.scheduler-interval-millis=1000",
    "spring.rabbitmq.listener.simple.auto-startup=false"})
@DirtiesContext
class AbandonedTest extends ShopFixture {
    @Test
    void anOrderAndARefundAreFinishedWithoutARetry() throws Exception {
        jdbc.update("INSERT INTO orders VALUES ('earlier', 'bob', 'tea', 500, 0, 'PAID', 'payment')");
        records.failStep("placeOrder.charge", StepFault.IN);
        web.perform(request("ann", "/orders", new Cart("tea", "visa")).header("Idempotency-Key", "first"))
                .andExpect(status().isServiceUnavailable());
        records.failStep("refund.payBack", StepFault.BEFORE);
        web.perform(request("admin", "/admin/refunds", new Refund("first", "earlier", 200)))
                .andExpect(status().isServiceUnavailable());

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(jdbc.queryForList("SELECT status FROM orders", String.class)).containsExactly("PAID", "PAID");
            assertThat(provider.amounts("refunds")).containsExactly(200L);
        });
        assertThat(provider.amounts("charges")).containsExactly(500L);
    }
}
