// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.webhook;

import io.nebis.spring.IdempotentException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.ObjectMapper;

@RestController
class WebhookController {
    private static final Logger LOG = LoggerFactory.getLogger(WebhookController.class);

    private final Signatures signatures;
    private final ObjectMapper json;
    private final WalletService wallets;

    WebhookController(Signatures signatures, ObjectMapper json, WalletService wallets) {
        this.signatures = signatures;
        this.json = json;
        this.wallets = wallets;
    }

    // [receive]
    @PostMapping("/webhooks/payments")
    ResponseEntity<String> receive(@RequestBody byte[] body, @RequestHeader("X-Signature") String signature)
            throws IOException {
        if (!signatures.isValid(body, signature)) {
            return ResponseEntity.status(401).body("fail");
        }
        Notice notice = json.readValue(body, Notice.class);
        if ("PAID".equals(notice.status())) {
            wallets.credit(notice);
        }
        return ResponseEntity.ok("success");
    }

    @ExceptionHandler({Exception.class, IdempotentException.class})
    ResponseEntity<String> deliverAgain(Exception failure) {
        LOG.warn("A webhook failed", failure);
        return ResponseEntity.status(503).body("fail");
    }
    // [/receive]
}
