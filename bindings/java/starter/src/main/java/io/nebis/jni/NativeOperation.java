// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/** A registered operation. It is thread-safe, and usable until its engine is closed. */
public final class NativeOperation {
    private final NativeEngine engine;
    private final String name;
    private final long handle;

    NativeOperation(NativeEngine engine, String name, long handle) {
        this.engine = engine;
        this.name = name;
        this.handle = handle;
    }

    /** Returns the operation's name. */
    public String name() {
        return name;
    }

    /** Returns the effective value of a setting, such as "mode". */
    public String setting(String key) {
        byte[] packed = new Packer(64).name(key).array();
        return Unpacker.text(engine.use(unused -> Native.setting(handle, packed)));
    }

    /** Returns the items of a setting that is a list. */
    public List<String> list(String key) {
        return Arrays.stream(setting(key).split(",")).map(String::strip).filter(item -> !item.isEmpty()).toList();
    }

    /** Returns the JSON pointers of the noise in a method's arguments. {@code *} stands for one level. */
    public List<String> argumentNoise() {
        return Unpacker.text(engine.use(unused -> Native.argumentNoise(handle))).lines().toList();
    }

    /** Registers a consumer of one topic or queue, with the flags of {@link NativeConsumer}. */
    public NativeConsumer consumer(BrokerMessage.Broker broker, String group, String deadLetter, int flags,
                                   NativeConsumer.DeadLetters deadLetters) {
        return consumer(broker, group, deadLetter, null, flags, deadLetters);
    }

    /** The same for a queue of a virtual host or namespace. The origin is null if the broker has none. */
    public NativeConsumer consumer(BrokerMessage.Broker broker, String group, String deadLetter, String origin,
                                   int flags, NativeConsumer.DeadLetters deadLetters) {
        byte[] packed = new Packer(256).number(broker.ordinal()).name(group).name(deadLetter)
                .name(origin == null ? "" : origin).number(flags).array();
        return new NativeConsumer(engine, engine.useBlocking(unused -> Native.registerConsumer(handle, packed)),
                deadLetters);
    }

    /** Registers a broker's virtual host or namespace, so that equal ids of two of them are two messages. */
    public void registerOrigin(String origin) {
        byte[] packed = new Packer(64).name(origin).array();
        engine.useBlocking(unused -> {
            Native.registerOrigin(handle, packed);
            return null;
        });
    }

    /** Like {@link #begin}, but returns at once. Not for an operation with its own transaction. */
    public AsyncCall beginAsync(Request request) {
        return request.packFor(packed -> engine.use(unused -> engine.queue().begin(handle, packed)));
    }

    /** Claims the request's key, or answers from its record. Run the handler if the call has no answer. */
    public NativeCall begin(Request request) {
        return request.packFor(packed ->
                new NativeCall(Blocking.claim(() -> engine.use(unused -> Native.begin(handle, packed)))));
    }

    /** Returns whether this same request has a record that would answer it. */
    public boolean isRepeat(Request request) {
        byte[] packed = request.pack();
        return Blocking.claim(() -> engine.use(unused -> Native.isRepeat(handle, packed)));
    }

    /** Returns whether the request's record is UNKNOWN, and it is too early for a retry. It claims nothing. */
    public boolean isHeld(Request request) {
        byte[] packed = request.pack();
        return Blocking.claim(() -> engine.use(unused -> Native.isHeld(handle, packed)));
    }

    /** Throws if one of these operations, whose code is gone, has a record that could answer a retry. */
    public void checkRenamed(List<String> gone) {
        byte[] packed = new Packer(256).names(gone).array();
        engine.useBlocking(unused -> {
            Native.checkRenamed(handle, packed);
            return null;
        });
    }

    /** Returns a call that replays a prepared result if {@code accepts} its transaction's id, and otherwise null. */
    public NativeCall replayPrepared(Request request, Predicate<String> accepts) {
        byte[] packed = request.pack();
        byte[] found = Blocking.claim(() -> engine.use(unused -> Native.replayPrepared(handle, packed)));
        if (found == null) {
            return null;
        }
        Unpacker in = new Unpacker(found);
        NativeCall replay = new NativeCall(in.number());
        if (accepts.test(in.text())) {
            return replay;
        }
        replay.close();
        return null;
    }

    /** Notes the request as its caller's latest. Returns a number that stays the same until they send another. */
    public long noteRequest(Request request) {
        byte[] packed = request.pack();
        return Blocking.claim(() -> engine.use(unused -> Native.noteRequest(handle, packed)));
    }

    /** Tells the operators' tools whether a success has a value, which is then JSON. */
    public void declareValues(boolean hasValue, NativeValueCheck check) {
        engine.declareValues(handle, hasValue, check);
    }

    /** Shows operators the value's type, and whether a retry sees a status. */
    public void describeValues(String shape, boolean hasStatus) {
        byte[] packed = new Packer(128).name(shape).array();
        engine.use(unused -> {
            Native.describeValues(handle, packed, hasStatus);
            return null;
        });
    }

    /**
     * Tells the engine what its settings do not show.
     *
     * @param hasOwnRows a success needs rows that the method writes in its own transaction
     * @param hasWindow after the retention, the same key is a new request
     */
    public void declareTraits(boolean hasOwnRows, boolean hasWindow) {
        engine.use(unused -> {
            Native.declareTraits(handle, (hasOwnRows ? 1 : 0) | (hasWindow ? 2 : 0));
            return null;
        });
    }

    /** Deletes all records of the operation. */
    public void clearRecords() {
        engine.useBlocking(unused -> {
            Native.clearRecords(handle);
            return null;
        });
    }

    /** From now on, the operation's requests are stored, and the callback is asked about the unfinished ones. */
    public void onAbandoned(NativeAbandonedCallback callback) {
        engine.onAbandoned(handle, callback);
    }

    /** While it is paused, requests are still stored, but the callback is not asked. */
    public void pauseAbandoned(boolean paused) {
        engine.use(unused -> {
            Native.pauseAbandoned(handle, paused);
            return null;
        });
    }
}
