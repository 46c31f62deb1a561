// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.admin;

import cn.dev33.satoken.stp.StpUtil;
import io.nebis.spring.Idempotent;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Lets a user top up a wallet and pay from it. */
@RestController
public class WalletController {
    /** The body of a payment. */
    public record Payment(String orderId, long cents) { }

    private final WalletService wallets;

    public WalletController(WalletService wallets) {
        this.wallets = wallets;
    }

    /** A real application checks a password here. */
    @PostMapping("/login")
    public R<String> login(@RequestParam String user) {
        StpUtil.login(user);
        return R.ok(StpUtil.getTokenValue());
    }

    @PostMapping("/top-up")
    public R<Long> topUp(@RequestParam long cents) {
        return R.ok(wallets.add(StpUtil.getLoginIdAsString(), cents));
    }

    @PostMapping("/pay")
    @Idempotent(bizType = "pay", effects = "database", keyExpression = "#payment.orderId",
            scope = Idempotent.Scope.CALLER)
    public R<Long> pay(@RequestBody Payment payment) {
        if (payment.cents() <= 0) {
            return R.fail("the amount must be positive");
        }
        return R.ok(wallets.add(StpUtil.getLoginIdAsString(), -payment.cents()));
    }
}
