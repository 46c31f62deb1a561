// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import static io.nebis.engine.foreign.Type.BYTES;
import static io.nebis.engine.foreign.Type.INT;
import static io.nebis.engine.foreign.Type.LONG;
import static io.nebis.engine.foreign.Type.POINTER;
import static io.nebis.engine.foreign.Type.VOID;

import java.util.List;

/** The functions that the engine calls, each with its result and its parameters. The first one is the context. */
public enum Callback {
    RESOLVER(VOID, POINTER, POINTER, POINTER),
    ABANDONED_CALLBACK(VOID, POINTER, POINTER, POINTER),
    VALUE_CHECK(VOID, POINTER, POINTER, POINTER, LONG),
    IS_RUNNING(INT, POINTER),
    REVIEW(INT, POINTER, POINTER),
    RESEND(VOID, POINTER),
    RELEASE(VOID, POINTER),
    BORROW(POINTER, POINTER, INT, LONG, POINTER),
    RUN(VOID, POINTER, POINTER, POINTER, LONG, LONG, POINTER),
    GIVE_BACK(VOID, POINTER, POINTER, INT),
    RESUME(VOID, POINTER, POINTER, LONG, POINTER),
    CONNECT(INT, POINTER, POINTER, LONG, POINTER, POINTER, LONG),
    SEND(INT, POINTER, LONG, BYTES, LONG),
    RECEIVE(INT, POINTER, LONG, POINTER, LONG, POINTER, LONG),
    CLOSE(VOID, POINTER, LONG);

    final Type result;
    final List<Type> parameters;

    Callback(Type result, Type... parameters) {
        this.result = result;
        this.parameters = List.of(parameters);
    }
}
