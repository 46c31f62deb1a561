// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/** The bank has refused the card. */
@ResponseStatus(HttpStatus.PAYMENT_REQUIRED)
public class CardDeclined extends RuntimeException {
    private static final long serialVersionUID = 1;

    CardDeclined() {
        super("The card was declined.");
    }
}
