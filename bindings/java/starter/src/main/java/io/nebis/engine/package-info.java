// SPDX-License-Identifier: Apache-2.0
/** Internal. The engine's handles and structures, as Java objects. */
package io.nebis.engine;
