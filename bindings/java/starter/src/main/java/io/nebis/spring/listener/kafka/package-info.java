// SPDX-License-Identifier: Apache-2.0
/** Internal. The hooks in Spring Kafka's containers. */
package io.nebis.spring.listener.kafka;
