// SPDX-License-Identifier: Apache-2.0
/** Internal. Gives the engine the application's database and Redis. */
package io.nebis.spring.connection;
