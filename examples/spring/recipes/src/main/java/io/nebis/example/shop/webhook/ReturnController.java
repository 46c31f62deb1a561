// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.webhook;

import io.nebis.example.shop.common.R;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** The page to which the provider sends a customer who has paid. It may come before or after the webhook. */
@RestController
class ReturnController {
    private final RestClient provider;
    private final WalletService wallets;

    ReturnController(@Value("${provider.url}") String url, RestClient.Builder clients, WalletService wallets) {
        provider = clients.baseUrl(url).build();
        this.wallets = wallets;
    }

    @GetMapping("/payments/return")
    R<String> returned(@RequestParam String paymentId) {
        Notice notice = provider.get().uri("/payments/{id}", paymentId).retrieve().body(Notice.class);
        if ("PAID".equals(notice.status())) {
            wallets.credit(notice);
        }
        return R.ok(notice.status());
    }
}
