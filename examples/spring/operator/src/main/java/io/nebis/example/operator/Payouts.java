// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import org.springframework.stereotype.Service;

/** Pays out through a bank. If its reply is lost, the key is held. */
@Service
public class Payouts {
    private final Bank bank;

    Payouts(Bank bank) {
        this.bank = bank;
    }

    /** Sends one transfer for each reference, which no two payouts share. */
    @Idempotent(bizType = "payOut", effects = Effects.EXTERNAL, keyExpression = "#reference", scope = "public",
            businessFields = "reference=#reference", recordExpireHours = 72)
    public Bank.Transfer payOut(String reference, int cents) {
        return bank.send(reference, cents);
    }
}
