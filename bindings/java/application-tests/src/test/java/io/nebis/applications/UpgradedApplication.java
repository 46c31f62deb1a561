// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import cn.dev33.satoken.stp.StpUtil;
import io.nebis.spring.Idempotent;
import java.math.BigDecimal;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.EventListener;
import org.springframework.http.ResponseEntity;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * An application that also compiles against release 0.2.0. records-0.2.0.sql is what it stored for one call of
 * {@link #sendAll}, dumped by {@code pg_dump --data-only --column-inserts}.
 */
@RestController
class UpgradedApplication {
    static final AtomicInteger RUNS = new AtomicInteger();

    record Order(String id, BigDecimal amount) { }

    record Receipt(int number, BigDecimal amount) { }

    static class Owner {
        final String loaded = App.unique();
    }

    static class Paid extends ApplicationEvent {
        private static final long serialVersionUID = 1L;

        Paid(String orderId) {
            super(orderId);
        }
    }

    static List<String> sendAll(App app) {
        String token = app.post("/login", "").body();
        String order = "{'id':'A-1','amount':9.90}";
        List<String> answers = Stream.of(app.post("/bare", order), app.post("/bare", order, "Idempotency-Key", "k"),
                app.post("/bare", "{'id':'A-2'}", "satoken", token, "tenant-id", "1"),
                app.post("/keyed", order, "satoken", token), app.post("/form", "", "Idempotency-Key", "k"))
                .map(response -> response.statusCode() + " " + response.body()).toList();
        app.context().publishEvent(new Paid("A-1"));
        app.bean(UpgradedApplication.class).onMessage(MessageBuilder.withPayload("paid").setHeader("key", "m").build());
        return answers;
    }

    @ModelAttribute
    Owner owner() {
        return new Owner();
    }

    @PostMapping("/login")
    public String login() {
        return StpUtil.createLoginSession("user");
    }

    @PostMapping("/bare")
    @Idempotent(bizType = "upgraded.bare")
    public Receipt bare(@RequestBody Order order) {
        return new Receipt(RUNS.incrementAndGet(), order.amount());
    }

    @PostMapping("/keyed")
    @Transactional
    @Idempotent(bizType = "upgraded.keyed", keyExpression = "#order.id", scope = "caller")
    public ResponseEntity<Receipt> keyed(@RequestBody Order order) {
        return ResponseEntity.status(201).body(new Receipt(RUNS.incrementAndGet(), order.amount()));
    }

    @PostMapping("/form")
    @Idempotent(bizType = "upgraded.form")
    public int form(@ModelAttribute Owner owner) {
        return RUNS.incrementAndGet();
    }

    @EventListener
    @Idempotent(bizType = "upgraded.event", keyExpression = "#event.source", settings = "scope=caller")
    public void onEvent(Paid event) {
        RUNS.incrementAndGet();
    }

    @MessageMapping
    @Idempotent(bizType = "upgraded.message", keyFromHeader = "key")
    public void onMessage(Message<String> message) {
        RUNS.incrementAndGet();
    }
}
