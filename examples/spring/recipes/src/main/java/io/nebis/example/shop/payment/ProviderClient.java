// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.payment;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

/** The payment provider's API. The provider answers a repeated key with its first result. */
@Component
class ProviderClient {
    private final RestClient client;

    ProviderClient(@Value("${provider.url}") String url, RestClient.Builder clients) {
        client = clients.baseUrl(url).build();
    }

    String charge(String key, String cardId, long cents) {
        return send("/charges/{id}/{cents}", key, cardId, cents);
    }

    String refund(String key, String paymentId, long cents) {
        return send("/refunds/{id}/{cents}", key, paymentId, cents);
    }

    private String send(String path, String key, String id, long cents) {
        return client.post().uri(path, id, cents).header("Idempotency-Key", key).retrieve()
                .onStatus(HttpStatus.PAYMENT_REQUIRED::equals, (request, response) -> {
                    throw new Declined();
                }).body(String.class);
    }
}
