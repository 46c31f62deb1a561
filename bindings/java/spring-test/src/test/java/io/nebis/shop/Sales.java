// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** A controller that writes rows and charges a card in one transaction. */
@RestController
public class Sales {
    /** It is 0 while the product is sold out. */
    public static final AtomicLong PRICE = new AtomicLong(5);

    @Autowired Services services;
    @Autowired Points points;
    @Autowired Cards cards;
    @Autowired Till till;

    /** The steps. */
    @Service
    public static class Cards {
        @Autowired Partners partners;
        @Autowired Points points;

        @IdempotentStep(value = "price", kind = "lookup")
        public long price() {
            return PRICE.get();
        }

        @IdempotentStep(value = "pay", effects = "external", settings = "on-unknown=retry")
        public void pay(String order, String details) {
            partners.send("RestClient", "keyed", order, IdempotentContext.current().attempt().key());
        }

        @IdempotentStep(value = "payWithoutKey", effects = "external")
        public void payWithoutKey(String order) {
            partners.send("charge", order);
        }

        @IdempotentStep(value = "payAndLog", effects = "external")
        public void payAndLog(String order) {
            partners.send("charge", order);
            points.grant(order);
        }
    }

    /** {@code passes} names what the provider gets. */
    @PostMapping("/sale")
    @Transactional
    @Idempotent(bizType = "sale", effects = "database", keyFromHeader = Shop.KEY, steps = {"price", "pay"})
    public String sale(@RequestParam String order, @RequestParam(defaultValue = "lookup") String passes) {
        if (PRICE.get() == 0) {
            throw new Shop.Declined();
        }
        services.save(order);
        cards.pay(order, switch (passes) {
            case "id" -> UUID.randomUUID().toString();
            case "price" -> Long.toString(PRICE.get());
            default -> Long.toString(cards.price());
        });
        points.grant(order);
        return "sold";
    }

    /** The transaction of a sale that a controller answers for. */
    @Service
    public static class Till {
        @Autowired Services services;
        @Autowired Cards cards;

        @Transactional
        @Idempotent(bizType = "till", effects = "database", keyFromHeader = Shop.KEY, steps = "pay")
        public void sell(String order) {
            cards.pay(order, "");
            services.save(order);
        }
    }

    /** With {@code thenGrants}, it also fails after its request has ended. */
    @PostMapping("/caughtSale")
    public ResponseEntity<String> caughtSale(@RequestParam String order, @RequestParam boolean thenGrants) {
        try {
            till.sell(order);
            if (thenGrants) {
                points.grant(order);
            }
            return ResponseEntity.ok("sold");
        } catch (RuntimeException failure) {
            return ResponseEntity.badRequest().body("the payment has failed");
        }
    }

    @PostMapping("/loggedSale")
    @Transactional
    @Idempotent(bizType = "loggedSale", effects = "database", keyFromHeader = Shop.KEY, steps = "payAndLog")
    public String loggedSale(@RequestParam String order) {
        cards.payAndLog(order);
        services.save(order);
        return "sold";
    }

    @PostMapping("/saleWithoutKey")
    @Transactional
    @Idempotent(bizType = "saleWithoutKey", effects = "database", keyFromHeader = Shop.KEY, steps = "payWithoutKey",
            businessFields = "order=#order")
    public String saleWithoutKey(@RequestParam String order) {
        services.save(order);
        cards.payWithoutKey(order);
        return "sold";
    }
}
