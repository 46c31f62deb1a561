// SPDX-License-Identifier: Apache-2.0
/** Internal. What the text of a statement and a server's catalog say about writes. It does no I/O. */
package io.nebis.spring.watch.sql;
