// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import io.nebis.spring.IdempotentContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One order in four forms, which differ in what may happen to its outside effect. */
@Service
public class Orders {
    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher events;
    private final Messenger messenger;
    private final Bank bank;

    /** Spring Modulith stores it in the order's transaction. */
    public record OrderPlaced(String orderId) { }

    Orders(JdbcTemplate jdbc, ApplicationEventPublisher events, Messenger messenger, Bank bank) {
        this.jdbc = jdbc;
        this.events = events;
        this.messenger = messenger;
        this.bank = bank;
    }

    /** The notice may be repeated. */
    // [repeated]
    @Transactional
    @Idempotent(bizType = "place", effects = Effects.DATABASE, keyExpression = "#orderId", scope = Scope.CALLER,
            recordExpireHours = 72)
    public void place(String orderId) {
        jdbc.update("INSERT INTO notice_orders VALUES (?)", orderId);
        IdempotentContext.current().withoutEffect(() -> messenger.send(orderId));
    }
    // [/repeated]

    /** The notice may be lost. */
    @Transactional
    @Idempotent(bizType = "placeQuietly", effects = Effects.DATABASE, keyExpression = "#orderId", scope = Scope.CALLER,
            recordExpireHours = 72)
    public void placeQuietly(String orderId) {
        jdbc.update("INSERT INTO notice_orders VALUES (?)", orderId);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) { // Spring logs its exception, and the order succeeds
                if (status == STATUS_COMMITTED) {
                    messenger.send(orderId);
                }
            }
        });
    }

    /** The notice may be neither repeated nor lost. */
    // [exact]
    @Transactional
    @Idempotent(bizType = "placeAndPublish", effects = Effects.DATABASE, keyExpression = "#orderId",
            scope = Scope.CALLER, recordExpireHours = 72)
    public void placeAndPublish(String orderId) {
        jdbc.update("INSERT INTO notice_orders VALUES (?)", orderId);
        events.publishEvent(new OrderPlaced(orderId));
    }

    /** Spring Modulith may deliver an event again. */
    @ApplicationModuleListener
    @Idempotent(bizType = "fillInbox", effects = Effects.DATABASE, keyExpression = "#placed.orderId()",
            scope = Scope.PUBLIC, recordExpireHours = 72)
    public void fillInbox(OrderPlaced placed) {
        jdbc.update("INSERT INTO notice_inbox VALUES (?)", placed.orderId());
    }
    // [/exact]

    /** A payment is no notice. */
    // [payment]
    @Transactional
    @Idempotent(bizType = "placeAndPay", effects = Effects.EXTERNAL, keyExpression = "#orderId", scope = Scope.CALLER,
            marksEffectStart = true, commitsIn = "Orders.placeAndPay", recordExpireHours = 72)
    public void placeAndPay(String orderId) {
        jdbc.update("INSERT INTO notice_orders VALUES (?)", orderId);
        IdempotentContext.current().markEffectStart();
        bank.charge(orderId);
    }
    // [/payment]
}
