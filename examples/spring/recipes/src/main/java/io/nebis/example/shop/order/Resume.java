// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import io.nebis.example.shop.common.Login;
import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import io.nebis.spring.AbandonedRequest;
import org.springframework.stereotype.Component;

/** Finishes the orders and refunds whose clients do not retry, while the provider still knows their keys. */
// [resume]
@Component("resume")
class Resume implements AbandonedCallback {
    @Override
    public AbandonedAction decide(AbandonedRequest request) {
        return request.age().toHours() < 12 ? AbandonedAction.RESUME : AbandonedAction.WAIT;
    }

    @Override
    public void runAsCaller(AbandonedRequest request, Runnable work) {
        Login.runAs(request.principal(), work);
    }
}
// [/resume]
