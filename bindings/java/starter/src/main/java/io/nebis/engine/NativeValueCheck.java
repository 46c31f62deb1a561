// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Callback;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.jni.Response;

/** Is asked about each success that an operator gives on the embedded dashboard, on any thread. */
public abstract class NativeValueCheck {
    /** Returns why a retry could not get this response, or null. */
    protected abstract String objection(Response response);

    /** The first text stays if the check throws. */
    final long addTo(Callbacks callbacks) {
        return callbacks.add(Callback.VALUE_CHECK, in -> {
            Memory.writeName(in[2], in[3], "the application could not check the value");
            Memory.writeName(in[2], in[3], objection(Layout.RESPONSE.at(in[1]).toResponse()));
            return 0;
        });
    }
}
