// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** What the HTTP clients tell an attempt about its calls to other services. Any thread may call it. */
public interface CallingAttempt {
    /** The result of {@link #beforeEffect} for an effect that does not count. */
    Runnable UNCOUNTED = () -> { };

    /**
     * An effect that no rollback undoes, such as a call, is about to start. If it throws, the effect must not start.
     * Run the result if it has certainly not happened.
     */
    Runnable beforeEffect(String effect);

    /** Reports a call to which the cloud starter adds a key. Also throws if the method must not make one. */
    void beforeKeyedCall(String destination);

    /** A call may have had its effect, with a key that the next attempt would not send again. */
    void calledWithNewKey(String destination);
}
