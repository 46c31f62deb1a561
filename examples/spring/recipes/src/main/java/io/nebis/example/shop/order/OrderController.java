// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import io.nebis.example.shop.common.Login;
import io.nebis.example.shop.common.R;
import jakarta.validation.Valid;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class OrderController {
    private final CheckoutService checkout;

    OrderController(CheckoutService checkout) {
        this.checkout = checkout;
    }

    @PostMapping("/orders")
    R<Order> place(@Valid @RequestBody Cart cart) {
        return R.ok(checkout.place(Login.userId(), cart));
    }
}
