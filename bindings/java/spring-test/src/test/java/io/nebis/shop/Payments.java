// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** "External" methods that say when their effects begin or end. */
@RestController
public class Payments {
    @Autowired Checkout.Orders orders;
    @Autowired Points points;
    @Autowired Partners partners;

    @PostMapping("/paid")
    @Transactional
    @Idempotent(bizType = "paid", effects = "external", keyFromHeader = Shop.KEY, marksEffectStart = true,
            commitsIn = "Payments.paid")
    public void paid(@RequestParam String order, @RequestParam(defaultValue = "true") boolean byCard) {
        points.grant(order);
        if (byCard) {
            IdempotentContext.current().markEffectStart();
            partners.send("charge", order);
        }
    }

    @PostMapping("/paidAboveService")
    @Idempotent(bizType = "paidAboveService", effects = "external", keyFromHeader = Shop.KEY,
            commitsIn = "Orders.place")
    public void paidAboveService(@RequestParam String order) {
        partners.send("charge", order);
        orders.place(order, "MyBatis");
    }

    @PostMapping("/paidUndeclared")
    @Transactional
    @Idempotent(bizType = "paidUndeclared", effects = "external", keyFromHeader = Shop.KEY)
    public void paidUndeclared(@RequestParam String order) {
        points.grant(order);
        partners.send("charge", order);
    }

    /** Runs {@link Services#BODY}. */
    @Idempotent(bizType = "marking", effects = "external", keyExpression = "#order", scope = "public",
            marksEffectStart = true, commitsIn = "Orders.run")
    public void run(String order) {
        Services.BODY.get().accept(order);
    }

    @Idempotent(bizType = "nestedCharge", effects = "external", keyExpression = "#order", scope = "public")
    public void charge(String order) {
        partners.send("charge", order);
    }
}
