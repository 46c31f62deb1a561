// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.stock;

import io.nebis.example.shop.common.R;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class StockService {
    private final StockMapper mapper;

    StockService(StockMapper mapper) {
        this.mapper = mapper;
    }

    // [deduct]
    @Transactional
    @Idempotent(bizType = "deductStock", effects = Effects.DATABASE, keyExpression = "#line.id",
            scope = Scope.PUBLIC, recordExpireHours = 30 * 24)
    public R<Void> deduct(OrderLine line) {
        return mapper.deduct(line) == 1 ? R.ok(null) : R.fail(422, "Out of stock.");
    }
    // [/deduct]
}
