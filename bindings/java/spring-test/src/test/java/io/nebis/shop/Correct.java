// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.NotExecutedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Methods whose declarations are true. */
@RestController
public class Correct {
    @Autowired Services services;
    @Autowired Points points;
    @Autowired Partners partners;
    @Autowired Mailer mailer;

    @PostMapping("/rows")
    @Transactional
    @Idempotent(bizType = "rows", effects = "database", keyFromHeader = Shop.KEY)
    public void rows(@RequestParam String order) {
        points.grant(order);
        services.save(order);
    }

    @PostMapping("/claimInside")
    @Transactional
    @Idempotent(bizType = "claimInside", effects = "database", keyFromHeader = Shop.KEY,
            settings = "claim=inside")
    public void claimInside(@RequestParam String order) {
        points.grant(order);
        services.save(order);
    }

    @PostMapping("/aboveService")
    @Idempotent(bizType = "aboveService", effects = "database", keyFromHeader = Shop.KEY)
    public void aboveService(@RequestParam String order) {
        services.save(order);
    }

    @PostMapping("/audited")
    @Transactional
    @Idempotent(bizType = "audited", effects = "database", keyFromHeader = Shop.KEY)
    public void audited(@RequestParam String order) {
        IdempotentContext.current().withoutEffect(() -> services.audit(order));
        IdempotentContext.current().withoutEffect(() -> partners.send("quote", order));
        services.save(order);
    }

    @PostMapping("/envelope")
    @Transactional
    @Idempotent(bizType = "envelope", effects = "database", keyFromHeader = Shop.KEY,
            failureExpression = "#result.code != 200")
    public Shop.Envelope envelope(@RequestParam String order) {
        if (Services.SOLD_OUT.get()) {
            return new Shop.Envelope(409);
        }
        services.save(order);
        return new Shop.Envelope(200);
    }

    @PostMapping("/form")
    @Transactional
    @Idempotent(bizType = "form", effects = "database", window = "10m")
    public void form(@RequestParam String order) {
        services.save(order);
    }

    @PostMapping("/callersTransaction")
    @Transactional
    public void callersTransaction(@RequestParam String order) {
        services.place(order);
    }

    @PostMapping("/resolved")
    @Idempotent(bizType = "resolved", effects = "external", keyFromHeader = Shop.KEY, outcomeResolver = "findCharge")
    public void resolved(@RequestParam String order) {
        partners.send("charge", order);
    }

    @PostMapping("/unresolved")
    @Idempotent(bizType = "unresolved", effects = "external", keyFromHeader = Shop.KEY)
    public void unresolved(@RequestParam String order, @RequestParam(defaultValue = "RestClient") String client) {
        partners.send(client, "charge", order, "-");
    }

    @PostMapping("/checkout")
    @Idempotent(bizType = "checkout", keyFromHeader = Shop.KEY,
            steps = {"reserve", "charge", "ship", "refund", "release", "mail"})
    public void checkout(@RequestParam String order) {
        services.reserve(order);
        services.charge(order);
        try {
            services.ship(order);
        } catch (NotExecutedException notShipped) {
            services.refund(order);
            services.release(order);
            throw notShipped;
        }
        try {
            services.mail(order);
        } catch (RuntimeException bestEffort) {
            // The order stands without its mail.
        }
    }

    @PostMapping("/parallel")
    @Idempotent(bizType = "parallel", keyFromHeader = Shop.KEY, steps = "reward")
    public void parallel(@RequestParam String order) {
        Executor threads = IdempotentContext.current().stepExecutor(task -> new Thread(task).start());
        CompletableFuture.allOf(CompletableFuture.runAsync(() -> services.reward(order, 1), threads),
                CompletableFuture.runAsync(() -> services.reward(order, 2), threads)).join();
    }

    @PostMapping("/stepAboveService")
    @Idempotent(bizType = "stepAboveService", keyFromHeader = Shop.KEY, steps = "grant")
    public void stepAboveService(@RequestParam String order) {
        services.grant(order);
    }
}
