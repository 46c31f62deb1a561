// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import java.net.ConnectException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.messaging.Message;
import org.springframework.scheduling.annotation.Async;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.ResourceAccessException;
import reactor.core.publisher.Mono;

/** The services and steps below the controllers. */
@Service
public class Services {
    public static final AtomicBoolean SOLD_OUT = new AtomicBoolean();
    public static final AtomicReference<Consumer<String>> BODY = new AtomicReference<>();

    @PersistenceContext EntityManager entities;
    @Autowired JdbcTemplate jdbc;
    @Autowired TransactionTemplate transactions;
    @Autowired Points points;
    @Autowired Partners partners;
    @Autowired Mailer mailer;

    @Transactional
    public void save(String order) {
        entities.persist(Shop.Purchase.of(order));
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void audit(String order) {
        jdbc.update("INSERT INTO crash_audit VALUES ('" + order + "')");
    }

    @Async
    public void mailLater(String order) {
        mailer.send(order);
    }

    @Transactional
    @Idempotent(bizType = "place", effects = "database", keyExpression = "#order", scope = "caller")
    public void place(String order) {
        save(order);
    }

    /** Runs {@link #BODY} in a transaction. */
    @Transactional
    @Idempotent(bizType = "run", effects = "database", keyExpression = "#order", scope = "public")
    public void run(String order) {
        BODY.get().accept(order);
    }

    @Idempotent(bizType = "runPlainly", effects = "database", keyExpression = "#order", scope = "public")
    public void runWithoutTransaction(String order) {
        BODY.get().accept(order);
    }

    @IdempotentStep(value = "grant", effects = "database")
    public void grant(String order) {
        transactions.executeWithoutResult(open -> points.grant(order));
    }

    @Idempotent(bizType = "mono", effects = "external", keyExpression = "#order", scope = "public")
    public Mono<String> placeLater(String order) {
        return Mono.just(order);
    }

    @Transactional
    @KafkaListener(topics = "paid")
    @Idempotent(bizType = "onPaid", effects = "database", keyFromHeader = "event-id")
    public void onPaid(Message<String> event) {
        points.grant(event.getPayload());
    }

    @Transactional
    @IdempotentStep(value = "reserve", effects = "database")
    public void reserve(String order) {
        save(order);
    }

    @Transactional
    @IdempotentStep(value = "release", effects = "database", undoes = "reserve")
    public void release(String order) {
        jdbc.update("DELETE FROM crash_orders WHERE reference = ?", order);
    }

    @Transactional
    @IdempotentStep(value = "reward", effects = "database", kind = "independent", item = "#item")
    public void reward(String order, int item) {
        points.grant(order);
    }

    /** Its type hides the entity from the checks at the start. */
    @Transactional
    @IdempotentStep(value = "draft", effects = "database")
    public Object draft() {
        return entities.merge(Shop.Purchase.of(null));
    }

    @Transactional
    @IdempotentStep(value = "confirm", effects = "database")
    public void confirm(String id, String order) {
        entities.find(Shop.Purchase.class, id).reference = order;
    }

    @IdempotentStep(value = "charge", effects = "external", outcomeResolver = "findCharge")
    public void charge(String order) {
        partners.send("charge", order);
    }

    @IdempotentStep(value = "refund", effects = "external", undoes = "charge")
    public void refund(String order) {
        partners.send("refund", order);
    }

    @IdempotentStep(value = "ship", effects = "external", outcomeResolver = "findParcel")
    public void ship(String order) {
        try {
            partners.send("parcel", order);
        } catch (ResourceAccessException failure) {
            throw failure.contains(ConnectException.class) ? new NotExecutedException("no connection") : failure;
        }
    }

    @IdempotentStep(value = "mail", effects = "external", kind = "optional")
    public void mail(String order) {
        mailer.send(order);
    }
}
