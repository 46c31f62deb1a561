// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.example.shop.common.R;
import io.nebis.example.shop.refund.Refund;
import org.junit.jupiter.api.Test;

class RefundTest extends ShopFixture {
    private void paidOrder(String id, String paymentId) {
        jdbc.update("INSERT INTO orders VALUES (?, 'ann', 'tea', 500, 0, 'PAID', ?)", id, paymentId);
    }

    private R<?> refund(String user, String number, String orderId, long cents) throws Exception {
        return send(request(user, "/admin/refunds", new Refund(number, orderId, cents)));
    }

    private long refunded() {
        return number("SELECT COALESCE(SUM(refunded), 0) FROM orders");
    }

    @Test
    void noCrashDoublesOrLosesARefund() {
        crashTest.of(key -> refund("admin", key, key, 200)).given(key -> paidOrder(key, "payment"))
                .effect("refunded", this::refunded).effect("transfers", () -> provider.amounts("refunds").size())
                .forbidOperator().verify();
    }

    @Test
    void noCrashKeepsADeclinedAmountReserved() {
        crashTest.of(key -> refund("admin", key, key, 200)).given(key -> paidOrder(key, "blocked"))
                .unchanged("refunded", this::refunded).forbidOperator().verify();
    }

    @Test
    void twoEqualPartialRefundsArePaidButNoMoreThanThePayment() throws Exception {
        paidOrder("order", "payment");
        assertThat(refund("admin", "first", "order", 200).code()).isEqualTo(200);
        assertThat(refund("admin", "second", "order", 200).code()).isEqualTo(200);
        assertThat(refund("admin", "third", "order", 200).code()).isEqualTo(422);
        assertThat(refund("admin", "third", "order", 100).code()).isEqualTo(200);
        assertThat(provider.amounts("refunds")).containsExactlyInAnyOrder(200L, 200L, 100L);
        assertThat(refunded()).isEqualTo(500);
    }

    @Test
    void administratorsShareARefundWhichCustomersCannotRead() throws Exception {
        paidOrder("order", "payment");
        assertThat(refund("admin-1", "first", "order", 200)).isEqualTo(refund("admin-2", "first", "order", 200));
        assertThat(refund("admin-2", "first", "order", 300).data()).isEqualTo("mismatch");
        assertThat(refund("bob", "first", "order", 200).code()).isEqualTo(403);
        assertThat(provider.amounts("refunds")).containsExactly(200L);
    }
}
