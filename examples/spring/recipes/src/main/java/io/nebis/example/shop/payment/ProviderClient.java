// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.payment;

import com.stripe.StripeClient;
import com.stripe.exception.CardException;
import com.stripe.exception.StripeException;
import com.stripe.net.RequestOptions;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** Calls Stripe, which answers a repeated key with its first result. */
@Component
public class ProviderClient {
    private final StripeClient stripe;

    ProviderClient(@Value("${provider.url}") String url, @Value("${provider.key}") String key) {
        stripe = StripeClient.builder().setApiBase(url).setApiKey(key).setConnectTimeout(5_000).setReadTimeout(20_000)
                .setMaxNetworkRetries(0).build();
    }

    // [sdk]
    public String charge(String key, String cardId, long cents) {
        var payment = PaymentIntentCreateParams.builder().setPaymentMethod(cardId).setAmount(cents).setCurrency("eur")
                .setConfirm(true).setErrorOnRequiresAction(true).addPaymentMethodType("card").build();
        try {
            return stripe.v1().paymentIntents().create(payment, withKey(key)).getId();
        } catch (StripeException failure) {
            throw failure instanceof CardException ? new Declined() : new IllegalStateException(failure);
        }
    }
    // [/sdk]

    public String refund(String key, String paymentId, long cents) {
        var refund = RefundCreateParams.builder().setPaymentIntent(paymentId).setAmount(cents).build();
        try {
            return stripe.v1().refunds().create(refund, withKey(key)).getId();
        } catch (StripeException failure) {
            throw failure instanceof CardException ? new Declined() : new IllegalStateException(failure);
        }
    }

    private static RequestOptions withKey(String key) {
        return RequestOptions.builder().setIdempotencyKey(key).build();
    }
}
