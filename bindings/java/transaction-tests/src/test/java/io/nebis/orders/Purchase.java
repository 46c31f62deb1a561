// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.UUID;

/** A row that JPA writes only when it flushes. */
@Entity(name = "step_orders")
public class Purchase {
    @Id
    private String id = UUID.randomUUID().toString();
    private String reference;
    private String payment;

    protected Purchase() {
    }

    Purchase(String reference) {
        this.reference = reference;
    }

    void setPayment(String payment) {
        this.payment = payment;
    }
}
