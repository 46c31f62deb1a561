// SPDX-License-Identifier: Apache-2.0
/** Internal. The hooks in RocketMQ's containers. */
package io.nebis.spring.listener.rocketmq;
