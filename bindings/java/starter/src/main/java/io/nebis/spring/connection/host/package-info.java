// SPDX-License-Identifier: Apache-2.0
/** Internal. Runs the engine's SQL with the application's JDBC driver. */
package io.nebis.spring.connection.host;
