// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

// [job]
@Component
class Reconciliation {
    @Autowired IdempotentOperator operator;
    @Autowired Bank bank;

    @Scheduled(cron = "0 */5 * * * *")
    void settleBookedPayouts() {
        String cursor = null;
        do {
            IdempotentOperator.Page page = operator.held(cursor);
            for (IdempotentOperator.Entry held : page.entries()) {
                if (held.bizType().equals("payOut")) {
                    // A transfer that is not booked yet may still be, so it stays held.
                    bank.find(held.fields().get("reference")).ifPresent(transfer -> operator.settle(held,
                            Finding.happened(transfer), "reconciliation", "booked as " + transfer.number()));
                }
            }
            cursor = page.next();
        } while (cursor != null);
    }
}
// [/job]
