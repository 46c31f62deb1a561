// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** What the cloud starter tells an attempt about its calls to other services. Any thread may call it. */
public interface CallingAttempt {
    /** A call that may have an effect is about to be sent. Throws if the method must not make one. */
    void beforeKeyedCall(String destination);
}
