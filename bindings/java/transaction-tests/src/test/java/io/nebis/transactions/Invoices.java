// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import io.nebis.spring.Idempotent;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import java.util.UUID;
import org.springframework.transaction.annotation.Transactional;

/** Methods whose writes JPA holds back until it flushes. */
public class Invoices {
    @PersistenceContext
    private EntityManager entities;

    @Idempotent(bizType = "open", keyExpression = "#key")
    @Transactional
    public void open(String key, String id) {
        entities.persist(new Invoice(id));
    }

    @Idempotent(bizType = "openInSqlite", keyExpression = "#key")
    @Transactional
    public void openWithRecordsInSqlite(String key, String id) {
        entities.persist(new Invoice(id));
    }

    @Idempotent(bizType = "openForCaller", keyExpression = "#id")
    public String openInCallersTransaction(String id) {
        entities.persist(new Invoice(id));
        return UUID.randomUUID().toString();
    }

    @Idempotent(bizType = "raise", keyExpression = "#key")
    @jakarta.transaction.Transactional
    public Invoice raise(String key, String id) {
        Invoice invoice = entities.find(Invoice.class, id);
        invoice.setCents(invoice.getCents() + 100);
        return invoice;
    }
}
