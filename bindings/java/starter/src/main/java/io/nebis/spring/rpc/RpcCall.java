// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rpc;

import io.nebis.jni.Header;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;

/** What a transport knows about a call that it is handling. */
public interface RpcCall {
    /** Returns the metadata or attachments. */
    List<Header> headers();

    /** Returns the names of those that were neither texts nor numbers. Release 0.8.0 did not see them. */
    default Set<String> objectHeaders() {
        return Set.of();
    }

    /** Returns whether the client has called this protected method itself, and not one that leads to it. */
    boolean isMadeTo(Method method, Class<?> targetClass, EntryPoint entryPoint);

    /** Returns whether the client has gone, and any call that the method makes would fail at once. */
    default boolean isCancelled() {
        return false;
    }

    /** Pauses a duplicate that has no answer yet. Returns false if it must not try again. */
    default boolean pause() {
        return false;
    }
}
