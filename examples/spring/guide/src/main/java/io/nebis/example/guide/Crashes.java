// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import io.nebis.example.guide.Shop.BankClient;
import io.nebis.example.guide.Shop.Orders;
import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.web.servlet.MockMvc;

/** The snippets about the crash test. */
// [calls]
@AutoConfigureCrashTest(calls = {BankClient.class, KafkaTemplate.class})
// [/calls]
class Crashes {
    @Autowired private CrashTest crashTest;
    @Autowired private MockMvc web;
    @Autowired private Orders orders;
    @Autowired private FakeBank bank;

    interface FakeBank {
        int charges();
    }

    void verify(String order) {
        // [verify]
        crashTest.of(key -> web.perform(post("/orders").header("Idempotency-Key", key).content(order)))
                 .effect("orders", orders::count)
                 .effect("charges", bank::charges)
                 .verify();
        // [/verify]
    }
}
