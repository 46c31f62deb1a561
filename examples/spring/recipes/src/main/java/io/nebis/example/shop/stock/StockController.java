// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.stock;

import io.nebis.example.shop.common.R;
import jakarta.validation.Valid;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class StockController {
    private final StockService stock;

    StockController(StockService stock) {
        this.stock = stock;
    }

    @PostMapping("/admin/stock/deductions")
    R<Void> deduct(@Valid @RequestBody OrderLine line) {
        return stock.deduct(line);
    }
}
