// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Blocking;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Struct;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/** A registered operation. It is thread-safe, and usable until its engine is closed. */
public final class NativeOperation {
    private static final int NO_VALUE = 1;
    private static final int JSON_VALUE = 2;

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
        return engine.use(_ -> Api.OPERATION_SETTING.text(handle, key));
    }

    /** Returns the items of a setting that is a list. */
    public List<String> list(String key) {
        return Arrays.stream(setting(key).split(",")).map(String::strip).filter(item -> !item.isEmpty()).toList();
    }

    /** Returns the JSON pointers of the noise in a method's arguments. {@code *} stands for one level. */
    public List<String> argumentNoise() {
        return engine.use(_ -> Api.ARGUMENT_NOISE.text(handle)).lines().toList();
    }

    /** Registers a consumer of one topic or queue, with the flags of {@link NativeConsumer}. */
    public NativeConsumer consumer(BrokerMessage.Broker broker, String group, String deadLetter, int flags,
                                   NativeConsumer.DeadLetters deadLetters) {
        return consumer(broker, group, deadLetter, null, flags, deadLetters);
    }

    /** The same for a queue of a virtual host or namespace. The origin is null if the broker has none. */
    public NativeConsumer consumer(BrokerMessage.Broker broker, String group, String deadLetter, String origin,
                                   int flags, NativeConsumer.DeadLetters deadLetters) {
        long consumer = engine.useBlocking(_ -> Api.REGISTER_CONSUMER.check(handle, broker, group, deadLetter, flags));
        if (origin != null && !origin.isEmpty()) {
            engine.useBlocking(_ -> Api.SET_CONSUMER_ORIGIN.check(consumer, origin));
        }
        return new NativeConsumer(engine, consumer, deadLetters);
    }

    /** Registers a broker's virtual host or namespace, so that equal ids of two of them are two messages. */
    public void registerOrigin(String origin) {
        engine.useBlocking(_ -> Api.REGISTER_ORIGIN.check(handle, origin));
    }

    /** Like {@link #begin}, but returns at once. Not for an operation with its own transaction. */
    public AsyncCall beginAsync(Request request) {
        return request.withParent(content -> engine.use(_ -> engine.queue().begin(handle, content)));
    }

    /** Claims the request's key, or answers from its record. Run the handler if the call has no answer. */
    public NativeCall begin(Request request) {
        return request.withParent(content -> new NativeCall(ask(Api.BEGIN, content)));
    }

    /** Returns whether this same request has a record that would answer it. */
    public boolean isRepeat(Request request) {
        return ask(Api.IS_REPEAT, request) != 0;
    }

    /** Returns whether the request's record is UNKNOWN, and it is too early for a retry. It claims nothing. */
    public boolean isHeld(Request request) {
        return ask(Api.IS_HELD, request) != 0;
    }

    /** Throws if one of these operations, whose code is gone, has a record that could answer a retry. */
    public void checkRenamed(List<String> gone) {
        engine.useBlocking(_ -> Api.CHECK_RENAMED.check(handle, gone));
    }

    /** Returns a call that replays a prepared result if {@code accepts} its transaction's id, and otherwise null. */
    public NativeCall replayPrepared(Request request, Predicate<String> accepts) {
        try (Memory memory = new Memory()) {
            Struct transaction = memory.struct(Layout.BYTES);
            long found = Blocking.claim(() -> engine.use(_ -> Api.REPLAY_PREPARED.check(handle, request, transaction)));
            if (found == 0) {
                return null;
            }
            NativeCall replay = new NativeCall(found);
            if (accepts.test(new String(transaction.toBytes(), StandardCharsets.UTF_8))) {
                return replay;
            }
            replay.close();
            return null;
        }
    }

    /** Notes the request as its caller's latest. Returns a number that stays the same until they send another. */
    public long noteRequest(Request request) {
        return ask(Api.NOTE_REQUEST, request);
    }

    /** Tells the operators' tools whether a success has a value, which is then JSON. */
    public void declareValues(boolean hasValue, NativeValueCheck check) {
        int form = hasValue ? JSON_VALUE : NO_VALUE;
        engine.use(_ -> Api.DECLARE_VALUES.check(handle, form, check.addTo(engine.callbacks()), null));
    }

    /** Shows operators the value's type, and whether a retry sees a status. */
    public void describeValues(String shape, boolean hasStatus) {
        engine.use(_ -> Api.DESCRIBE_VALUES.check(handle, shape, hasStatus));
    }

    /** Names the exceptions with which an operator may settle this step as refused. */
    public void declareRefusalTypes(List<String> names) {
        engine.use(_ -> Api.DECLARE_REFUSAL_TYPES.check(handle, names));
    }

    /**
     * Tells the engine what its settings do not show.
     *
     * @param hasOwnRows a success needs rows that the method writes in its own transaction
     * @param hasWindow after the retention, the same key is a new request
     */
    public void declareTraits(boolean hasOwnRows, boolean hasWindow) {
        engine.use(_ -> Api.DECLARE_TRAITS.check(handle, (hasOwnRows ? 1 : 0) | (hasWindow ? 2 : 0)));
    }

    /** Deletes all records of the operation. */
    public void clearRecords() {
        engine.useBlocking(_ -> Api.CLEAR_RECORDS.check(handle));
    }

    /** From now on, the operation's requests are stored, and the callback is asked about the unfinished ones. */
    public void onAbandoned(NativeAbandonedCallback callback) {
        engine.useBlocking(_ -> Api.ON_ABANDONED.check(handle, callback.addTo(engine.callbacks()), null));
    }

    /** While it is paused, requests are still stored, but the callback is not asked. */
    public void pauseAbandoned(boolean paused) {
        engine.use(_ -> Api.PAUSE_ABANDONED.check(handle, paused));
    }

    private long ask(Api function, Memory.Content request) {
        return Blocking.claim(() -> engine.use(_ -> function.check(handle, request)));
    }
}
