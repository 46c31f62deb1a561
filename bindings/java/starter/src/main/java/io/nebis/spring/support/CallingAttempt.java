// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** What the HTTP clients tell an attempt about its calls to other services. Any thread may call it. */
public interface CallingAttempt {
    /** A call that may have an effect is about to be sent. If it throws, the call must not be sent. */
    void beforeCall(String destination);

    /** The same for a call to which the cloud starter adds a key. Also throws if the method must not make one. */
    void beforeKeyedCall(String destination);

    /** A call has succeeded with a key that the next attempt would not send again. */
    void calledWithNewKey(String destination);
}
