// SPDX-License-Identifier: Apache-2.0
/** Internal. Hashes arguments and stores values. Records contain the name of StoredPage. */
package io.nebis.spring.json;
