// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc.tcc;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import org.apache.dubbo.config.annotation.DubboService;
import org.springframework.context.annotation.Bean;

/** The entry point of the TCC action. A retried call does not reach the action, and so registers no second branch. */
@DubboService
public class ReservationService implements ReservationApi {
    private final ReservationAction action;

    ReservationService(ReservationAction action) {
        this.action = action;
    }

    // [reserve]
    @Override
    @Idempotent(bizType = "reserve", effects = Effects.EXTERNAL, scope = Scope.PUBLIC,
            keyExpression = "T(org.apache.seata.core.context.RootContext).getXID() + ':' + #orderId + ':' + #product",
            finalExceptions = RuntimeException.class, outcomeResolver = "interruptedTry", recordExpireHours = 72)
    public String reserve(String orderId, int product) {
        return action.prepare(orderId, product);
    }

    @Bean
    static IdempotentOutcomeResolver interruptedTry() {
        return question -> Finding.refused(new IllegalStateException("The try was interrupted. Roll back."));
    }
    // [/reserve]
}
