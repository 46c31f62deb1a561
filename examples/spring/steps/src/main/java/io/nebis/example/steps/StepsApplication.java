// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A checkout that resumes where it stopped. */
@SpringBootApplication
public class StepsApplication {
    public static void main(String[] arguments) {
        SpringApplication.run(StepsApplication.class, arguments);
    }

    /** Finishes a checkout whose customer has gone. If that has not worked for an hour, it undoes the checkout. */
    // [callback]
    @Bean
    AbandonedCallback finishCheckout(Ledger ledger, Bank bank) {
        return request -> {
            boolean isRecent = request.age().toHours() < 1;
            if (isRecent || request.isDone("ship")) {
                return AbandonedAction.RESUME;
            }
            Cart cart = request.argument(Cart.class);
            if (request.isDone("charge") || request.isDone("second-bank")) {
                bank.refund(cart);
            }
            if (request.isDone("reserve")) {
                ledger.release(cart);
            }
            return AbandonedAction.END;
        };
    }
    // [/callback]
}
