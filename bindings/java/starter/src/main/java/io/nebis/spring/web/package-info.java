// SPDX-License-Identifier: Apache-2.0
/** Internal. The HTTP request of a call, and the adapter for Spring MVC. */
package io.nebis.spring.web;
