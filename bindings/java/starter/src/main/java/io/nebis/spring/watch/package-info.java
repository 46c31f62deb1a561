// SPDX-License-Identifier: Apache-2.0
/** Internal. Follows an attempt into the tasks of executors, and names the private fields that the watchers need. */
package io.nebis.spring.watch;
