// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.webhook;

import io.nebis.example.shop.common.ShopException;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class WalletService {
    private final WalletMapper mapper;

    WalletService(WalletMapper mapper) {
        this.mapper = mapper;
    }

    // [credit]
    @Transactional
    @Idempotent(bizType = "creditPayment", effects = Effects.DATABASE, keyExpression = "#notice.paymentId",
            scope = Scope.PUBLIC, recordExpireHours = 31 * 24, settings = "compare=key")
    public void credit(Notice notice) {
        String userId = mapper.findPayer(notice.topUpId(), notice.cents());
        if (userId == null) {
            throw new ShopException(404, "No top-up has this id and amount.");
        }
        mapper.credit(userId, notice.cents());
    }
    // [/credit]
}
