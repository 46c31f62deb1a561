// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

import io.nebis.jni.Attempt;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentTokenService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.validation.annotation.Validated;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The transactions are in the service. Each row gets its request's key, by which {@link OrderResolver} finds it. */
@RestController
public class OrderController {
    private static final Logger STARTS = LoggerFactory.getLogger("start-ledger");

    private final IdempotentTokenService idempotentTokenService;
    private final OrderService orderService;

    public OrderController(IdempotentTokenService idempotentTokenService, OrderService orderService) {
        this.idempotentTokenService = idempotentTokenService;
        this.orderService = orderService;
    }

    @GetMapping("/order/token")
    public R<String> getToken() {
        return R.ok(idempotentTokenService.createToken());
    }

    @PostMapping("/order/create")
    @Idempotent(bizType = "createOrder", keyFromHeader = "X-Idempotent-Token")
    public R<OrderVO> createOrder(@RequestBody @Validated OrderCreateRequest request) {
        recordStart();
        return R.ok(orderService.create(request, IdempotentContext.current().attempt().key()));
    }

    @PostMapping("/order/pay")
    @Idempotent(bizType = "payOrder", keyExpression = "#request.orderId + ':' + #request.userId")
    public R<PayResult> payOrder(@RequestBody @Validated PayRequest request) {
        recordStart();
        return R.ok(orderService.pay(request, IdempotentContext.current().attempt().key()));
    }

    /** The scenes turn this logger on to audit which handlers started. A trace id contains the key, so leave it off. */
    private static void recordStart() {
        Attempt attempt = IdempotentContext.current().attempt();
        STARTS.debug("started {} {}", attempt.fencingToken(), attempt.traceId());
    }
}
