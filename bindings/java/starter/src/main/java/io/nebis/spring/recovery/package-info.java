// SPDX-License-Identifier: Apache-2.0
/** Internal. Settles what an attempt has left open: through a resolver, an operator or an AbandonedCallback. */
package io.nebis.spring.recovery;
