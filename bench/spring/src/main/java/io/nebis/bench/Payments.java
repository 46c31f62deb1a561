// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import io.nebis.bench.Orders.Order;
import io.nebis.bench.Orders.Receipt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import java.util.List;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;

/** The transaction of {@link Orders} with a charge, at a provider that answers at once. */
@Import(Payments.Provider.class)
public class Payments {
    static final String EXTERNAL = "payment-external";
    static final String STEP = "payment-step";
    static final List<String> CONTESTANTS = List.of(EXTERNAL, STEP);

    /** The step. */
    public static class Provider {
        @IdempotentStep(value = "charge", effects = "external")
        public String charge(long cents) {
            return "payment-" + cents;
        }
    }

    private final Orders orders;
    private final Provider provider;

    public Payments(Orders orders, Provider provider) {
        this.orders = orders;
        this.provider = provider;
    }

    @Idempotent(bizType = "external", effects = "external", keyExpression = "#order.number")
    @Transactional
    public Receipt external(Order order) {
        return orders.unprotected(order);
    }

    @Idempotent(bizType = "withStep", effects = "database", keyExpression = "#order.number", steps = "charge")
    @Transactional
    public Receipt withStep(Order order) {
        Receipt receipt = orders.unprotected(order);
        provider.charge(receipt.cents());
        return receipt;
    }
}
