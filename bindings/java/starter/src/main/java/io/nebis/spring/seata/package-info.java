// SPDX-License-Identifier: Apache-2.0
/** Internal. Ties records to Seata's global transactions. Its three events are public API. */
package io.nebis.spring.seata;
