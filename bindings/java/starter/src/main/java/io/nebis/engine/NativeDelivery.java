// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Blocking;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Header;
import java.util.List;

/** The decisions about one delivery of a message. It belongs to one thread, and must be closed. */
public final class NativeDelivery implements AutoCloseable {
    /** See nebis_action in nebis.h, which has the same order. */
    public enum Action { RUN, ACKNOWLEDGE, RETRY, REQUEUE, PARK, PASS_ON }

    /** See nebis_handling in nebis.h, which has the same order. */
    public enum Handling { HANDLED, HANDLED_BEFORE, HANDLER_FAILED, HANDLER_REFUSED, NOT_HANDLED, UNREADABLE }

    /** What to do with the message. The headers are those to add to a parked copy. */
    public record Decision(Action action, long delayMillis, List<Header> headers) { }

    private static final Action[] ACTIONS = Action.values();

    private long handle;

    NativeDelivery(long handle) {
        this.handle = handle;
    }

    /** Returns the latest decision. */
    public Decision decision() {
        if (handle == 0) {
            throw new NativeException(Status.MISUSE, "closed", "the delivery is closed");
        }
        Struct decision = Layout.DECISION.at(Api.GET_DECISION.call(handle));
        return new Decision(ACTIONS[decision.integer("action")], decision.number("delay_millis"),
                decision.headers("headers"));
    }

    /** Reports how the call ended. The problem and the detail may be null. */
    public void report(Handling handling, String problem, String detail) {
        Blocking.run(() -> Api.REPORT.check(handle, handling, problem, detail));
    }

    /** Reports that the broker has the parked copy. */
    public void confirmParked() {
        Blocking.run(() -> Api.CONFIRM_PARKED.check(handle));
    }

    @Override
    public void close() {
        Blocking.run(() -> Api.FREE_DELIVERY.call(handle));
        handle = 0;
    }
}
