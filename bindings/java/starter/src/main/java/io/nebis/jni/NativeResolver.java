// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.util.List;

/** Settles an operation's unknown outcomes. It is called on several threads at once, including the engine's own. */
public abstract class NativeResolver {
    /** An attempt whose outcome is unknown. The headers are those of the retry that asks, if there is one. */
    public record Question(String key, String principal, String tenant, long timeoutMillis, String providerKey,
                           List<Header> headers) { }

    /** Returns the outcome within the question's time, or null if it stays unknown. */
    protected abstract Result resolve(Question question);

    /** The native library calls this method. */
    final byte[] ask(byte[] packed) {
        Unpacker in = new Unpacker(packed);
        Result result = resolve(new Question(in.text(), in.text(), in.text(), in.number(), in.text(),
                in.response().headers()));
        return result == null ? null : result.pack();
    }
}
