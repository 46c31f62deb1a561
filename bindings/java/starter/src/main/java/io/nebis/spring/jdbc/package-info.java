// SPDX-License-Identifier: Apache-2.0
/** Internal. Ties records to Spring's own transactions. */
package io.nebis.spring.jdbc;
