// SPDX-License-Identifier: Apache-2.0
/** Internal. Answers a call that does not run: with a stored result, or with a refusal. */
package io.nebis.spring.replay;
