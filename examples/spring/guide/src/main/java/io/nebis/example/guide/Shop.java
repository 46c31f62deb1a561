// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import java.util.Optional;

/** The application that the snippets refer to. */
interface Shop {
    record Cart(String id) { }

    record Charge(String orderId, long cents) { }

    record NewOrder(String product, int quantity) { }

    record Order(long id, String number) { }

    record Reply(boolean declined, String reason) { }

    record Receipt(boolean paid, String reason) {
        static Receipt declined(String reason) {
            return new Receipt(false, reason);
        }
    }

    interface BankClient {
        Reply charge(Charge charge);

        Optional<Receipt> findCharge(String reference);
    }

    interface Orders {
        Order save(NewOrder request);

        Receipt place(Order order);

        long count();
    }

    interface Messages {
        void send(Order order);
    }
}
