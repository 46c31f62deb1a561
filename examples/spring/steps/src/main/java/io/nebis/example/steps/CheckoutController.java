// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.Idempotent;
import io.nebis.spring.NotExecutedException;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** A request with two steps, and one with a fallback and steps that undo it. */
@RestController
public class CheckoutController {
    private final Ledger ledger;
    private final Bank bank;
    private final Shipper shipper;

    /** The ids of the three effects. */
    public record Receipt(String reservation, String payment, String parcel) { }

    CheckoutController(Ledger ledger, Bank bank, Shipper shipper) {
        this.ledger = ledger;
        this.bank = bank;
        this.shipper = shipper;
    }

    // [top-up]
    @PostMapping("/top-up")
    @Idempotent(bizType = "top-up", keyFromHeader = "Idempotency-Key", steps = {"charge", "credit"})
    public String topUp(@RequestBody Cart cart) {
        bank.charge(cart);
        return ledger.credit(cart);
    }
    // [/top-up]

    // [checkout]
    @PostMapping("/checkout")
    @Idempotent(bizType = "checkout", keyFromHeader = "Idempotency-Key",
            steps = {"reserve", "charge", "second-bank", "ship", "refund", "release"},
            businessFields = "order=#cart.order", onAbandoned = "finishCheckout")
    public Receipt checkout(@RequestBody Cart cart) {
        String reservation = ledger.reserve(cart);
        String payment;
        try {
            payment = pay(cart);
        } catch (CardDeclined declined) {
            ledger.release(cart);
            throw declined;
        }
        try {
            return new Receipt(reservation, payment, shipper.ship(cart));
        } catch (NotExecutedException notShipped) {
            bank.refund(cart);
            ledger.release(cart);
            throw notShipped;
        }
    }

    private String pay(Cart cart) {
        try {
            return bank.charge(cart);
        } catch (NotExecutedException bankIsClosed) {
            return bank.chargeAtSecondBank(cart);
        }
    }
    // [/checkout]
}
