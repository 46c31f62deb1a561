// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.points;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Grants the points for paid orders. */
@Component
public class PointsListener {
    private final PointsService points;

    PointsListener(PointsService points) {
        this.points = points;
    }

    // [listen]
    @RabbitListener(queues = "points")
    @Transactional
    @Idempotent(bizType = "grantPoints", effects = Effects.DATABASE, keyExpression = "#event.orderId",
            scope = Scope.PUBLIC, recordExpireHours = 30 * 24, settings = "compare=key")
    public void onOrderPaid(OrderPaid event) {
        points.grant(event.userId(), event.cents());
    }
    // [/listen]
}
