// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import static io.nebis.engine.foreign.Type.BYTES;
import static io.nebis.engine.foreign.Type.INT;
import static io.nebis.engine.foreign.Type.LONG;
import static io.nebis.engine.foreign.Type.NAME;
import static io.nebis.engine.foreign.Type.NAMES;
import static io.nebis.engine.foreign.Type.OPTIONAL_NAME;
import static io.nebis.engine.foreign.Type.OUT;
import static io.nebis.engine.foreign.Type.POINTER;
import static io.nebis.engine.foreign.Type.VOID;

import io.nebis.engine.library.NativeLibrary;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.Locale;

/**
 * The functions of the C API, each with its result and its parameters. BEGIN is nebis_begin. They are linked on first
 * use, and a test compares them with the headers. A function that may wait belongs inside {@link Blocking}.
 */
public enum Api {
    API_VERSION(INT),
    VERSION(POINTER),
    FREE(VOID, POINTER),

    OPEN_WITH_HOSTS(INT, POINTER, POINTER, OUT),
    HAS_DRIVER(INT, NAME),
    DRAIN(INT, POINTER, LONG),
    CLOSE(VOID, POINTER),
    METRICS(INT, POINTER, OUT),
    HEALTH(INT, POINTER, OUT),
    CHECK_LOCK(INT, POINTER),
    NEXT_LOG(INT, POINTER, LONG, OUT),
    SET_LOGIN(INT, POINTER, NAME, NAME, NAME),
    STORE_LOCATION(INT, POINTER, OPTIONAL_NAME, OUT),
    URL_LOCATION(INT, NAME, OPTIONAL_NAME, OPTIONAL_NAME, OUT),
    CREATE_TOKEN(INT, POINTER, NAME, BYTES, BYTES, OUT),
    VERIFY_TOKEN(INT, POINTER, BYTES, NAME, BYTES, BYTES, OUT),
    NEXT_QUESTION(INT, POINTER, LONG, OUT),
    REPLY(INT, POINTER, NAME, INT),
    NEXT_RECORDED(INT, POINTER, OUT),
    LIST_SOURCES(INT, POINTER, OUT),
    NOTE_SOURCES(INT, POINTER, NAMES),

    REGISTER(INT, POINTER, NAME, NAMES, OUT),
    REGISTER_WITH_RESOLVER(INT, POINTER, NAME, NAMES, POINTER, POINTER, OUT),
    RESOLVE(INT, POINTER, POINTER),
    OPERATION_SETTING(INT, POINTER, NAME, OUT),
    ARGUMENT_NOISE(INT, POINTER, OUT),
    DECLARE_TRAITS(INT, POINTER, LONG),
    DECLARE_VALUES(INT, POINTER, INT, POINTER, POINTER),
    DESCRIBE_VALUES(INT, POINTER, NAME, INT),
    DECLARE_REFUSAL_TYPES(INT, POINTER, NAMES),
    CHECK_RENAMED(INT, POINTER, NAMES),
    CLEAR_RECORDS(INT, POINTER),
    ON_ABANDONED(INT, POINTER, POINTER, POINTER),
    PAUSE_ABANDONED(INT, POINTER, INT),
    IS_REPEAT(INT, POINTER, POINTER, OUT),
    IS_HELD(INT, POINTER, POINTER, OUT),
    NOTE_REQUEST(INT, POINTER, POINTER, OUT),
    REPLAY_PREPARED(INT, POINTER, POINTER, OUT, POINTER),

    BEGIN(INT, POINTER, POINTER, OUT),
    GET_ANSWER(POINTER, POINTER),
    GET_ATTEMPT(POINTER, POINTER),
    PROVIDER_KEY(INT, POINTER, OUT),
    HOLDS_LEASE(INT, POINTER),
    FINISH(INT, POINTER, POINTER),
    HTTP_RESPONSE(INT, POINTER, OUT),
    FREE_CALL(VOID, POINTER),
    REPORT_STEP(INT, POINTER, INT, INT),
    ALLOW_SECOND_RUN(INT, POINTER, INT),
    HAS_STEP_EFFECTS(INT, POINTER),
    BEGIN_UNDO(INT, POINTER),
    SIMULATE_CRASH(INT, POINTER),

    JOIN_TRANSACTION(INT, POINTER, BYTES),
    CLAIM(INT, POINTER, POINTER, OUT),
    RELEASE_CLAIM(INT, POINTER, OUT),
    PREPARE(INT, POINTER, POINTER, OUT),
    LEAVE_TRANSACTION(INT, POINTER),
    END_TRANSACTION(INT, POINTER, INT, POINTER),
    REPEAT_TRANSACTION(INT, POINTER),
    MARK_WRITE(INT, POINTER),
    MARK_STATEMENT(INT, POINTER, NAME, OUT),
    COMPLETION_STATEMENT(INT, POINTER, NAME, OUT),
    READ_MARK(INT, POINTER, OUT),

    CREATE_QUEUE(INT, OUT),
    WAIT_READY(POINTER, POINTER, LONG),
    FREE_QUEUE(VOID, POINTER),
    BEGIN_ASYNC(INT, POINTER, POINTER, POINTER, POINTER, OUT),
    GET_CONTEXT(POINTER, POINTER),
    FINISH_ASYNC(INT, POINTER, POINTER),
    CANCEL(INT, POINTER),

    HTTP_CERTAINTY(INT, POINTER),
    HTTP_MAY_REPLAY(INT, BYTES),
    HTTP_PROBLEM(INT, NAME, BYTES, LONG, OUT),
    FREE_PROBLEM(VOID, POINTER),
    REDELIVERY_FOR(INT, BYTES),
    NAMES_CALLER(INT, BYTES),
    GRPC_CODE(INT, BYTES, INT, INT),
    SQL_ERROR_TRAITS(INT, BYTES, INT),
    IS_LATE_REPEAT(INT, LONG),
    MAY_BE_UNDONE(INT, LONG, LONG, LONG),

    REGISTER_CONSUMER(INT, POINTER, INT, NAME, NAME, LONG, OUT),
    REGISTER_ORIGIN(INT, POINTER, NAME),
    SET_CONSUMER_ORIGIN(INT, POINTER, NAME),
    START_CONSUMER(INT, POINTER, POINTER),
    STOP_CONSUMER(VOID, POINTER),
    REVIEW_COPY(INT, POINTER, POINTER, LONG),
    ADMIT(INT, POINTER, POINTER, OUT),
    REPORT(INT, POINTER, INT, BYTES, BYTES),
    GET_DECISION(POINTER, POINTER),
    CONFIRM_PARKED(INT, POINTER),
    FREE_DELIVERY(VOID, POINTER),

    SQL_PHASE_OF(INT, POINTER),
    SQL_ADD_ROW(VOID, POINTER, POINTER, LONG),
    SQL_DONE(VOID, POINTER, LONG),
    SQL_FAIL(VOID, POINTER, NAME, INT, NAME, INT),
    SQL_RUNNING(VOID, POINTER),

    OPEN_DASHBOARD(INT, POINTER, INT, OUT),
    DASHBOARD_LINK(INT, POINTER, NAME, OUT),
    SERVE_DASHBOARD(INT, POINTER, POINTER, NAME, OUT),
    FREE_DASHBOARD_RESPONSE(VOID, POINTER),
    CALL_ADMIN_API(INT, POINTER, NAME, BYTES, NAME, POINTER, OUT);

    final Type result;
    final List<Type> parameters;
    private volatile MethodHandle handle;

    Api(Type result, Type... parameters) {
        this.result = result;
        this.parameters = List.of(parameters);
    }

    /** Returns the function's own result. */
    public long call(Object... arguments) {
        return call(false, arguments);
    }

    /** Returns whether the result is not zero. */
    public boolean test(Object... arguments) {
        return call(false, arguments) != 0;
    }

    /**
     * Calls a function that returns a status. Returns what it has stored through its OUT parameter, or 0.
     *
     * @throws NativeException unless the status is OK or TIMEOUT
     */
    public long check(Object... arguments) {
        return call(true, arguments);
    }

    /** Like {@link #check}, for a text that must be freed. It is null after a timeout. */
    public String text(Object... arguments) {
        long text = check(arguments);
        try {
            return Memory.name(text);
        } finally {
            FREE.call(text);
        }
    }

    private long call(boolean isChecked, Object[] arguments) {
        if (handle == null) {
            NativeLibrary.load();
            handle = Linkage.downcall("nebis_" + name().toLowerCase(Locale.ROOT), result, parameters);
        }
        try (Memory memory = new Memory()) {
            long[] words = new long[parameters.size()];
            long out = 0;
            for (int i = 0, given = 0; i < words.length; i++) {
                words[i] = switch (parameters.get(i)) {
                    case OUT -> out = memory.allocate(Long.BYTES);
                    case BYTES -> memory.struct(Layout.BYTES).fill(arguments[given++]).address();
                    default -> memory.word(parameters.get(i), arguments[given++]);
                };
            }
            long returned = Linkage.invoke(handle, words, isChecked);
            return !isChecked ? returned : out == 0 ? 0 : Memory.read(out, 0);
        }
    }
}
