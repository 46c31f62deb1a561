// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import io.nebis.example.shop.common.ShopException;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.IdempotentStep.Kind;
import org.springframework.stereotype.Service;

@Service
class Prices {
    private final OrderMapper mapper;

    Prices(OrderMapper mapper) {
        this.mapper = mapper;
    }

    // [price]
    @IdempotentStep(value = "price", kind = Kind.LOOKUP)
    public long of(String sku) {
        Long cents = mapper.price(sku);
        if (cents == null) {
            throw new ShopException(404, "There is no such product.");
        }
        return cents;
    }
    // [/price]
}
