// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** The other cases have REPEATABLE READ here, which is the default. */
abstract class InnodbOrderCases extends OrderCases {
    InnodbOrderCases(String url, boolean jpa, String connections) {
        super(url, jpa, connections);
    }

    @Override
    SpringApplicationBuilder application() {
        return super.application().sources(Orders.Isolated.class);
    }

    @Test
    void aSerializableTransactionFinishesItsRecord() throws Exception {
        Orders.Isolated isolated = context.getBean(Orders.Isolated.class);
        interrupt(() -> isolated.place(key));
        assertFinishes(() -> isolated.place(key));
    }
}
