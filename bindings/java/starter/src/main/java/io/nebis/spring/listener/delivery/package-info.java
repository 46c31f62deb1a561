// SPDX-License-Identifier: Apache-2.0
/** Internal. Carries out the engine's decisions about messages. */
package io.nebis.spring.listener.delivery;
