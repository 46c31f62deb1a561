// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.NotExecutedException;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

/** The banks and the shipper. They act again whenever they are asked, but can find an action by its reference. */
@Component
class Partners implements IdempotentOutcomeResolver {
    private final RestClient client;
    private final Pauses pauses;

    Partners(@Value("${partners.url}") String url, RestClient.Builder clients, Pauses pauses) {
        client = clients.baseUrl(url).build();
        this.pauses = pauses;
    }

    /** Sends the running step's key as the reference, and returns the action's id. */
    String send(String action, Cart cart) {
        String reference = IdempotentContext.current().providerKey();
        pauses.at("in " + action + ", unsent");
        String id = client.post().uri("/{reference}/{action}/{order}", reference, action, cart.order()).retrieve()
                .onStatus(HttpStatus.PAYMENT_REQUIRED::equals, (request, response) -> {
                    throw new CardDeclined();
                }).onStatus(HttpStatus.SERVICE_UNAVAILABLE::equals, (request, response) -> {
                    throw new NotExecutedException("The partner is closed.");
                }).body(String.class);
        pauses.at("in " + action);
        return id;
    }

    /** These partners answer their requests in order. With a real one, a request may still be on its way. */
    @Override
    public Finding resolve(Question question) {
        String id = client.get().uri("/{reference}", question.providerKey()).retrieve().body(String.class);
        return id == null ? Finding.didNotHappen() : Finding.happened(id);
    }
}
