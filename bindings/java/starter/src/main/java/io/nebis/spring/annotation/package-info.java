// SPDX-License-Identifier: Apache-2.0
/** Annotations that describe the public API. Applications do not need them. */
package io.nebis.spring.annotation;
