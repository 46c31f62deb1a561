// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Callback;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.StackRoom;
import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Header;
import java.util.List;

/** Settles an operation's unknown outcomes. It is called on several threads at once, including the engine's own. */
public abstract class NativeResolver {
    /** An attempt whose outcome is unknown. The headers are those of the retry that asks, if there is one. */
    public record Question(String key, String principal, String tenant, long timeoutMillis, String providerKey,
                           List<Header> headers) { }

    /** Returns the outcome within the question's time, or null if it stays unknown. */
    protected abstract Result resolve(Question question);

    /** After a failure, the record stays UNKNOWN. */
    final long addTo(Callbacks callbacks) {
        StackRoom.requireFromNowOn();
        return callbacks.add(Callback.RESOLVER, in -> {
            Struct question = Layout.QUESTION.at(in[1]);
            Struct retry = question.follow("request", Layout.REQUEST);
            Result result = resolve(new Question(question.text("key"), question.text("principal"),
                    question.text("tenant"), question.number("timeout_millis"), question.text("provider_key"),
                    retry == null ? List.of() : retry.headers("headers")));
            return result == null ? 0 : Api.RESOLVE.call(in[2], result);
        });
    }
}
