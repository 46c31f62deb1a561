// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The steps, and a provider that takes no keys, so that each call is a charge. */
public class Bank {
    static final String NO_FUNDS = "no funds";
    static final List<String> CHARGES = new CopyOnWriteArrayList<>();
    static final List<String> REFUNDS = new CopyOnWriteArrayList<>();
    static final List<String> KEYS = new CopyOnWriteArrayList<>();
    static final AtomicBoolean DECLINES_ONCE = new AtomicBoolean();
    /** Runs once, inside the next charge and after its effect. */
    static final AtomicReference<Callable<?>> AFTER_CHARGE = new AtomicReference<>();

    @Autowired
    private JdbcTemplate jdbc;

    /** Spring commits after it, because it is checked. */
    public static class Declined extends Exception {
        private static final long serialVersionUID = 1;
    }

    static int charges(String order) {
        return Collections.frequency(CHARGES, order);
    }

    @IdempotentStep(value = "charge", effects = "external", finalExceptions = Declined.class)
    public String charge(String order, String card) throws Exception {
        if (NO_FUNDS.equals(card)) {
            throw new Declined();
        }
        CHARGES.add(order);
        Callable<?> work = AFTER_CHARGE.getAndSet(null);
        if (work != null) {
            work.call();
        }
        return "payment-" + order;
    }

    /** Its provider recognizes a repeated key. */
    @IdempotentStep(value = "keyed", effects = "external", finalExceptions = Declined.class,
            settings = "on-unknown=retry")
    public String chargeAndLog(String order, String card) throws Exception {
        String key = IdempotentContext.current().providerKey();
        KEYS.add(key);
        if (NO_FUNDS.equals(card) || DECLINES_ONCE.getAndSet(false)) {
            throw new Declined();
        }
        jdbc.update("INSERT INTO step_orders VALUES (?, ?, NULL)", UUID.randomUUID().toString(), "log-" + order);
        return "call " + KEYS.size();
    }

    @IdempotentStep(value = "refund", effects = "external", undoes = "charge")
    public void refund(String order) {
        REFUNDS.add(order);
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    @IdempotentStep(value = "fee", effects = "database", stays = true)
    public void bookFee(String order) {
        jdbc.update("INSERT INTO step_orders VALUES (?, ?, NULL)", order, "fee-" + order);
    }

    @IdempotentStep(value = "number", kind = "lookup")
    public String number() {
        return UUID.randomUUID().toString();
    }
}
