// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.example.guide.Shop.BankClient;
import io.nebis.spring.test.AutoConfigureCrashTest;
import org.springframework.kafka.core.KafkaTemplate;

/** The snippet about the crash test. */
// [calls]
@AutoConfigureCrashTest(calls = {BankClient.class, KafkaTemplate.class})
// [/calls]
class Crashes { }
