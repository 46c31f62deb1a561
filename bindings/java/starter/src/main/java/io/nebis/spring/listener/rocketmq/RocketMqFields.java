// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.rocketmq;

import io.nebis.spring.support.PrivateField;

/** The private fields of RocketMQ's client and its Spring starter that Nebis uses. */
public final class RocketMqFields {
    private static final String CONTAINER = "org.apache.rocketmq.spring.support.DefaultRocketMQListenerContainer";

    static final PrivateField NAMESPACE = PrivateField.ofOptionalProperty("namespace", CONTAINER);
    static final PrivateField NAMESPACE_V2 = PrivateField.ofOptionalProperty("namespaceV2", CONTAINER);
    static final PrivateField RPC_HOOK =
            PrivateField.of("rpcHook", "org.apache.rocketmq.client.impl.consumer.DefaultMQPushConsumerImpl");

    private RocketMqFields() { }
}
