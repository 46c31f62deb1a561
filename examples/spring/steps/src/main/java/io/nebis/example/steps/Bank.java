// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.IdempotentStep;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Service;
import org.springframework.web.client.RestClient;

/** A bank that charges again whenever it is asked, but that can find a charge by its reference. */
@Service
public class Bank {
    private final RestClient client;
    private final Pauses pauses;

    Bank(@Value("${bank.url}") String url, Pauses pauses) {
        client = RestClient.create(url);
        this.pauses = pauses;
    }

    @IdempotentStep(value = "charge", effects = "external", outcomeResolver = "askBank")
    public String charge(Cart cart) {
        String reference = IdempotentContext.current().attempt().key();
        pauses.at("in charge, unsent");
        String id = client.post().uri("/charges/{reference}?order={order}", reference, cart.order()).retrieve()
                .body(String.class);
        pauses.at("in charge");
        return id;
    }

    /** This bank answers its requests in order. With a real one, a charge may still be on its way. */
    public Finding find(String reference) {
        String id = client.get().uri("/charges/{reference}", reference).retrieve().body(String.class);
        return id == null ? Finding.didNotHappen() : Finding.happened(id);
    }
}
