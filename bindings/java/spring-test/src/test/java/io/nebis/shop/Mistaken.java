// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.ResourceAccessException;

/** Methods with one mistake each. */
@RestController
public class Mistaken {
    @Autowired Services services;
    @Autowired Points points;
    @Autowired Partners partners;
    @Autowired Mailer mailer;

    @PostMapping("/bankInTransaction")
    @Transactional
    @Idempotent(bizType = "bankInTransaction", effects = "database", keyFromHeader = Shop.KEY)
    public void bankInTransaction(@RequestParam String order,
            @RequestParam(defaultValue = "RestClient") String client) {
        services.save(order);
        IdempotentContext.current().withoutEffect(() -> partners.send(client, "charge", order, "-"));
    }

    @PostMapping("/seenCharge")
    @Transactional
    @Idempotent(bizType = "seenCharge", effects = "database", keyFromHeader = Shop.KEY)
    public void seenCharge(@RequestParam String order, @RequestParam String client) {
        services.save(order);
        partners.send(client, "charge", order, "-");
    }

    @PostMapping("/seenChargeAboveService")
    @Idempotent(bizType = "seenChargeAboveService", effects = "database", keyFromHeader = Shop.KEY)
    public void seenChargeAboveService(@RequestParam String order) {
        partners.send("charge", order);
        services.save(order);
    }

    @PostMapping("/seenBetweenSteps")
    @Idempotent(bizType = "seenBetweenSteps", keyFromHeader = Shop.KEY, steps = {"reserve", "charge"})
    public void seenBetweenSteps(@RequestParam String order) {
        services.reserve(order);
        points.grant(order);
        services.charge(order);
    }

    @PostMapping("/mailInTransaction")
    @Transactional
    @Idempotent(bizType = "mailInTransaction", effects = "database", keyFromHeader = Shop.KEY)
    public void mailInTransaction(@RequestParam String order) {
        services.save(order);
        mailer.send(order);
    }

    @PostMapping("/mailOnAnotherThread")
    @Transactional
    @Idempotent(bizType = "mailOnAnotherThread", effects = "database", keyFromHeader = Shop.KEY)
    public void mailOnAnotherThread(@RequestParam String order) {
        services.save(order);
        services.mailLater(order);
    }

    @PostMapping("/mailAfterCommit")
    @Transactional
    @Idempotent(bizType = "mailAfterCommit", effects = "database", keyFromHeader = Shop.KEY)
    public void mailAfterCommit(@RequestParam String order) {
        services.save(order);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                mailer.send(order);
            }
        });
    }

    @PostMapping("/mailOutside")
    public void mailOutside(@RequestParam String order) {
        services.place(order);
        mailer.send(order);
    }

    @PostMapping("/swallowedError")
    @Idempotent(bizType = "swallowedError", effects = "database", keyFromHeader = Shop.KEY)
    public void swallowedError(@RequestParam String order) {
        services.save(order);
        try {
            points.grant(order);
        } catch (RuntimeException swallowed) {
            // The client is told of a success.
        }
    }

    @PostMapping("/twoTransactions")
    @Idempotent(bizType = "twoTransactions", effects = "database", keyFromHeader = Shop.KEY)
    public void twoTransactions(@RequestParam String order) {
        points.grant(order);
        services.save(order);
    }

    @PostMapping("/auditAsEffect")
    @Transactional
    @Idempotent(bizType = "auditAsEffect", effects = "database", keyFromHeader = Shop.KEY)
    public void auditAsEffect(@RequestParam String order) {
        services.audit(order);
        services.save(order);
    }

    @PostMapping("/clockInKey")
    @Transactional
    @Idempotent(bizType = "clockInKey", effects = "database", keyExpression = "#order + T(System).nanoTime()",
            scope = "caller")
    public void clockInKey(@RequestParam String order) {
        services.save(order);
    }

    @PostMapping("/wideKey")
    @Transactional
    @Idempotent(bizType = "wideKey", effects = "database", keyExpression = "#order.length()", scope = "caller")
    public void wideKey(@RequestParam String order) {
        services.save(order);
    }

    @PostMapping("/sharedKey")
    @Transactional
    @Idempotent(bizType = "sharedKey", effects = "database", keyFromHeader = Shop.KEY, scope = "public")
    public void sharedKey(@RequestParam String order) {
        services.save(order);
    }

    @PostMapping("/refusalAsSuccess")
    @Transactional
    @Idempotent(bizType = "refusalAsSuccess", effects = "database", keyFromHeader = Shop.KEY)
    public Shop.Envelope refusalAsSuccess(@RequestParam String order) {
        if (Services.SOLD_OUT.get()) {
            return new Shop.Envelope(409);
        }
        services.save(order);
        return new Shop.Envelope(200);
    }

    @PostMapping("/blindResolver")
    @Idempotent(bizType = "blindResolver", effects = "external", keyFromHeader = Shop.KEY,
            outcomeResolver = "findCharge")
    public void blindResolver(@RequestParam String order) {
        partners.send("RestClient", "charge", order, "another-key");
    }

    @PostMapping("/retriedTimeout")
    @Idempotent(bizType = "retriedTimeout", effects = "external", keyFromHeader = Shop.KEY,
            retryableExceptions = ResourceAccessException.class)
    public void retriedTimeout(@RequestParam String order) {
        partners.send("charge", order);
    }

    @PostMapping("/betweenSteps")
    @Idempotent(bizType = "betweenSteps", keyFromHeader = Shop.KEY, steps = {"reserve", "charge"})
    public void betweenSteps(@RequestParam String order) {
        services.reserve(order);
        IdempotentContext.current().withoutEffect(() -> points.grant(order));
        services.charge(order);
    }

    @PostMapping("/staleEntity")
    @Idempotent(bizType = "staleEntity", keyFromHeader = Shop.KEY, steps = {"draft", "confirm", "ship"})
    public void staleEntity(@RequestParam String order) {
        Shop.Purchase purchase = (Shop.Purchase) services.draft();
        services.confirm(purchase.id, order);
        if (purchase.reference != null) {
            services.ship(order);
        }
    }

    @PostMapping("/forgottenRefund")
    @Idempotent(bizType = "forgottenRefund", keyFromHeader = Shop.KEY, steps = {"charge", "ship"})
    public void forgottenRefund(@RequestParam String order) {
        services.charge(order);
        try {
            services.ship(order);
        } catch (NotExecutedException notShipped) {
            throw new RejectedException("no shipper");
        }
    }
}
