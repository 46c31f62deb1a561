// SPDX-License-Identifier: Apache-2.0
/** Internal. The hooks in Spring AMQP's containers for RabbitMQ. */
package io.nebis.spring.listener.rabbit;
