// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.BankClient;
import io.nebis.example.guide.Shop.Charge;
import io.nebis.example.guide.Shop.NewOrder;
import io.nebis.example.guide.Shop.Order;
import io.nebis.example.guide.Shop.Orders;
import io.nebis.example.guide.Shop.Receipt;
import io.nebis.example.guide.Shop.Reply;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.RepeatSubmitException;
import java.util.List;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.annotation.Transactional;

/** The snippets of the Spring guide. */
class Basics {
    @Autowired private Orders orders;
    @Autowired private BankClient bank;

    // [create]
    @Transactional
    @Idempotent(bizType = "createOrder", effects = Effects.DATABASE, keyFromHeader = "Idempotency-Key")
    public Order create(NewOrder request) {
        return orders.save(request);
    }
    // [/create]

    @Idempotent(bizType = "charge", effects = Effects.EXTERNAL, keyExpression = "#charge.orderId", scope = Scope.PUBLIC,
            recordExpireHours = 72)
    public Receipt charge(Charge charge) {
        Reply reply = bank.charge(charge);
        if (reply.declined()) {
            IdempotentContext.current().markNotExecuted();
            return Receipt.declined(reply.reason());
        }
        return new Receipt(true, null);
    }

    void chargeAll(List<Charge> due, Basics payments) {
        // [job]
        for (Charge charge : due) {
            try {
                payments.charge(charge);
            } catch (RepeatSubmitException repeat) {
                if (!"in-progress".equals(repeat.getProblem())) { // another instance has this item
                    throw repeat;
                }
            }
        }
        // [/job]
    }

    // [resolver]
    @Bean
    IdempotentOutcomeResolver askBank(BankClient bank) {
        return question -> bank.findCharge(question.providerKey()).map(Finding::happened).orElse(Finding.unknown());
    }
    // [/resolver]
}
