// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.Cart;
import io.nebis.example.guide.Shop.Charge;
import io.nebis.example.guide.Shop.Receipt;
import io.nebis.spring.cloud.OutgoingCalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.web.client.RestClient;

/** The snippets about calls between services. */
class Calls {
    @Autowired private RestClient client;
    @Autowired private Payments payments;

    record Quote(long cents) { }

    interface Payments {
        Receipt pay(Cart cart);
    }

    void read(Cart cart) {
        // [read]
        client.post().uri("/quotes").header(OutgoingCalls.READ, "true").body(cart).retrieve().body(Quote.class);
        // [/read]
    }

    void name(Charge payment) {
        // [name]
        client.post().uri("/payments").header(OutgoingCalls.NAME, "deposit").body(payment)
                .retrieve().body(Receipt.class);
        // [/name]
    }

    void payOnAnotherThread(Cart cart, Executor pool) {
        // [thread]
        CompletableFuture.supplyAsync(() -> payments.pay(cart), OutgoingCalls.executor(pool));
        // [/thread]
    }
}
