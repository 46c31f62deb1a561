// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.example.shop.common.R;
import io.nebis.example.shop.stock.OrderLine;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StockTest extends ShopFixture {
    private R<?> deduct(String user, String line, int quantity) throws Exception {
        return send(request(user, "/admin/stock/deductions", new OrderLine(line, "tea", quantity)));
    }

    private void setStock(int stock) {
        jdbc.update("UPDATE products SET stock = ?", stock);
    }

    private long stock() {
        return number("SELECT stock FROM products");
    }

    @Test
    void noCrashDoublesOrLosesADeduction() {
        crashTest.of(key -> deduct("admin", key, 2)).refusal(key -> setStock(0), key -> setStock(1000))
                .effect("stock", this::stock).forbidOperator().verify();
    }

    @Test
    void aLineThatWasOutOfStockIsDeductedOnceAfterARestock() throws Exception {
        setStock(1);
        assertThat(deduct("admin-1", "line", 2).code()).isEqualTo(422);
        setStock(10);
        assertThat(deduct("admin-1", "line", 2).code()).isEqualTo(200);
        assertThat(deduct("admin-2", "line", 2).code()).isEqualTo(200);
        assertThat(deduct("admin-2", "line", 3))
                .isEqualTo(new R<>(409, "Please check the result before you submit again.", "mismatch"));
        assertThat(stock()).isEqualTo(8);
    }

    @Test
    void differentOrdersDoNotOversell() throws Exception {
        setStock(3);
        assertThat(fiveAtOnce(() -> deduct("admin", UUID.randomUUID().toString(), 1).code()))
                .containsExactlyInAnyOrder(200, 200, 200, 422, 422);
        assertThat(stock()).isZero();
    }
}
