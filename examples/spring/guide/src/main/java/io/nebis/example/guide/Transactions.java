// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.Cart;
import io.nebis.example.guide.Shop.Order;
import io.nebis.example.guide.Shop.Receipt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentContext;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;

/** The snippets about local and global transactions. */
class Transactions {
    @Autowired private AuditLog auditLog;
    @Autowired private CheckoutService service;
    @Autowired private OrderService orderService;
    @Autowired private Drafts drafts;

    interface OrderService {
        Receipt place(Order draft);
    }

    interface Drafts {
        Order load(String id);

        void evict(String id);
    }

    interface AuditLog {
        void save(String entry);
    }

    interface CheckoutService {
        Receipt checkout(Cart cart);
    }

    // [commits-in]
    @PostMapping("/orders")
    @Idempotent(bizType = "submitOrder", effects = Effects.DATABASE, keyFromHeader = "Idempotency-Key",
            commitsIn = "OrderService.place")
    public Receipt submit(@RequestParam String draftId) {
        Order draft = drafts.load(draftId);
        Receipt receipt = orderService.place(draft);  // @Transactional
        drafts.evict(draftId);                        // a cache in Redis
        return receipt;
    }
    // [/commits-in]

    void audit(String entry) {
        // [audit]
        IdempotentContext.current().withoutEffect(() -> auditLog.save(entry));   // save() has REQUIRES_NEW
        // [/audit]
    }

    // [seata]
    @PostMapping("/checkout")
    @Idempotent(bizType = "checkout", effects = Effects.DATABASE, keyExpression = "#cart.id",
            outcomeResolver = "checkoutResolver", recordExpireHours = 72, scope = Idempotent.Scope.CALLER)
    public Receipt checkout(@RequestBody Cart cart) {
        return service.checkout(cart);  // @GlobalTransactional
    }
    // [/seata]
}
