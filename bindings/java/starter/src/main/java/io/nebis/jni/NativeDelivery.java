// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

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
        Unpacker in = new Unpacker(Native.decision(handle));
        return new Decision(ACTIONS[in.integer()], in.number(), in.response().headers());
    }

    /** Reports how the call ended. The problem and the detail may be null. */
    public void report(Handling handling, String problem, String detail) {
        byte[] packed = new Packer(64).number(handling.ordinal()).text(problem).text(detail).array();
        Blocking.run(() -> Native.report(handle, packed));
    }

    /** Reports that the broker has the parked copy. */
    public void confirmParked() {
        Blocking.run(() -> Native.confirmParked(handle));
    }

    @Override
    public void close() {
        Blocking.run(() -> Native.freeDelivery(handle));
        handle = 0;
    }
}
