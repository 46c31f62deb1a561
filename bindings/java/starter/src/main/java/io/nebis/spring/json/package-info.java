// SPDX-License-Identifier: Apache-2.0
/** Internal. Writes and reads values as JSON. Records contain the name of StoredPage. */
package io.nebis.spring.json;
