// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.checkout;

import io.nebis.example.checkout.CheckoutService.Cart;
import io.nebis.example.checkout.CheckoutService.Receipt;
import io.nebis.jni.Attempt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.seata.IdempotentRollback;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Checks each cart out once, in either of two layouts. An application needs only one of them. */
@RestController
public class CheckoutController {
    private static final Logger LOG = LoggerFactory.getLogger(CheckoutController.class);
    private static final Logger STARTS = LoggerFactory.getLogger("start-ledger");

    private final CheckoutService service;

    public CheckoutController(CheckoutService service) {
        this.service = service;
    }

    /** The usual layout: the transaction is in the service, and a resolver settles a crash. */
    @PostMapping("/checkout")
    @Idempotent(bizType = "checkout", effects = "database", keyExpression = "#cart.id",
            outcomeResolver = "checkoutResolver")
    public Receipt checkout(@RequestBody Cart cart) {
        recordStart();
        return service.checkout(cart);
    }

    /** With both annotations on one method, Nebis's witness settles a crash. */
    @PostMapping("/global-checkout")
    @GlobalTransactional
    @Idempotent(bizType = "globalCheckout", effects = "database", keyExpression = "#cart.id")
    public Receipt globalCheckout(@RequestBody Cart cart) {
        recordStart();
        return service.checkout(cart);
    }

    @EventListener
    public void logRollback(IdempotentRollback event) {
        LOG.info("The checkout {} was rolled back; the cart may be submitted again.", event.xid());
    }

    /** The scenes turn this logger on to audit which handlers started. A trace id contains the key, so leave it off. */
    private static void recordStart() {
        Attempt attempt = IdempotentContext.current().attempt();
        STARTS.debug("started {} {}", attempt.fencingToken(), attempt.traceId());
    }
}
