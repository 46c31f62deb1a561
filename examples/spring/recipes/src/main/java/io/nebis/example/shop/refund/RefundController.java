// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.refund;

import io.nebis.example.shop.common.R;
import jakarta.validation.Valid;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class RefundController {
    private final RefundService refunds;

    RefundController(RefundService refunds) {
        this.refunds = refunds;
    }

    @PostMapping("/admin/refunds")
    R<String> refund(@Valid @RequestBody Refund refund) {
        return R.ok(refunds.refund(refund));
    }
}
