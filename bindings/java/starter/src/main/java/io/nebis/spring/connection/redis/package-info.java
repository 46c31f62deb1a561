// SPDX-License-Identifier: Apache-2.0
/** Internal. Connects the engine to Redis with the application's client. */
package io.nebis.spring.connection.redis;
