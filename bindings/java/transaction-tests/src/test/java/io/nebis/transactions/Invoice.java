// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.Version;

@Entity
@Table(name = "tx_invoices")
public class Invoice {
    @Id
    private String id;
    @Version
    private Long version;
    private long cents;

    protected Invoice() {
    }

    Invoice(String id) {
        this.id = id;
    }

    public Long getVersion() {
        return version;
    }

    public long getCents() {
        return cents;
    }

    public void setCents(long cents) {
        this.cents = cents;
    }
}
