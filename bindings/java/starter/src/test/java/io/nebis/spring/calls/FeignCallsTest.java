// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.calls;

import static org.assertj.core.api.Assertions.assertThat;

import feign.Feign;
import feign.Headers;
import feign.RequestLine;
import feign.Response;
import io.nebis.spring.IdempotentCalls;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.CurrentAttempt;
import org.junit.jupiter.api.Test;
import org.mockito.Mockito;

class FeignCallsTest {
    interface Bank {
        @RequestLine("POST /charges")
        void charge();

        @RequestLine("GET /charges")
        void list();

        @RequestLine("POST /search")
        @Headers(IdempotentCalls.READ + ": true")
        void search();
    }

    @Test
    void onlyAChangingCallReachesTheAttempt() {
        Bank bank = Feign.builder().requestInterceptor(new CallsConfiguration.ForFeign().nebisFeignWatcher())
                .client((request, options) -> Response.builder().status(204).request(request).build())
                .target(Bank.class, "http://127.0.0.1");
        CallingAttempt attempt = Mockito.mock(CallingAttempt.class);
        CurrentAttempt.runWith(attempt, () -> {
            bank.list();
            bank.search();
            bank.charge();
        });
        assertThat(Mockito.mockingDetails(attempt).getInvocations()).singleElement()
                .satisfies(call -> assertThat(call.getArguments())
                        .containsExactly("the call to a Feign client with POST"));
    }
}
