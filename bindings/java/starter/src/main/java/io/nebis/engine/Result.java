// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * How a handler ended.
 *
 * @param response for a failure, the status and message of a refusal
 * @param notStored the effect happened, but the value could not be encoded
 * @param exceptionTypes the exception's class name, then those of its supertypes
 * @param failedStep the {@link Answer#stepId} of the step whose exception made the request fail, or 0
 */
public record Result(Certainty certainty, Response response, boolean notStored, List<String> exceptionTypes,
                     int failedStep, int flags) implements Memory.Content {
    /** The engine's list of retryable exceptions does not free the key. */
    public static final int IGNORE_RETRYABLE_LIST = 2;
    /** The engine's classifier does not free the key. */
    public static final int IGNORE_CLASSIFIER_RETRY = 4;
    /** The rows of the method's own transaction show the effect that a resolver or an operator has found. */
    public static final int ROWS_REPAIRED = 8;
    /** Nebis has written the text of this unknown outcome, so logs and notes may show it. */
    public static final int SAFE_TEXT = 16;
    /** Marks the value of a step, or of its request, that reports a failure in other ways than by its status. */
    public static final Header RETURNED_FAILURE = new Header("Nebis-Returned-Failure", "true");
    /** With 0, the engine would take an exception with the type and text of a step's for that one. */
    private static final int NO_STEP = -1;

    /** Creates a result that no step has caused. */
    public Result(Certainty certainty, Response response, boolean notStored, List<String> exceptionTypes) {
        this(certainty, response, notStored, exceptionTypes, 0, 0);
    }

    /** Returns a copy whose response has more headers. */
    public Result with(List<Header> headers) {
        return new Result(certainty, response.with(headers), notStored, exceptionTypes, failedStep, flags);
    }

    /** Returns a copy with another certainty. */
    public Result with(Certainty other) {
        return new Result(other, response, notStored, exceptionTypes, failedStep, flags);
    }

    /** Returns a copy with one more flag. */
    public Result withFlag(int flag) {
        return new Result(certainty, response, notStored, exceptionTypes, failedStep, flags | flag);
    }

    /** Returns a success with its response. */
    public static Result done(Response response) {
        return new Result(Certainty.DONE, response, false, List.of());
    }

    /** Returns a success whose duplicates learn only that it is done. */
    public static Result doneNotStored() {
        return new Result(Certainty.DONE, new Response(200, List.of(), new byte[0]), true, List.of());
    }

    /** Returns the result of work that has committed without a response. Its lack of a status says so. */
    public static Result committed() {
        return new Result(Certainty.DONE, new Response(0, List.of(), new byte[0]), true, List.of());
    }

    /** Returns a failure without an exception. */
    public static Result failed(Certainty certainty, String message) {
        byte[] body = message.getBytes(StandardCharsets.UTF_8);
        return new Result(certainty, new Response(0, List.of(), body), false, List.of());
    }

    @Override
    public Struct write(Memory memory) {
        return memory.struct(Layout.RESULT).set("certainty", certainty).set("response", response)
                .set("not_stored", notStored).set("exception_types", exceptionTypes)
                .set("failed_step", failedStep == 0 ? NO_STEP : failedStep).set("flags", flags);
    }
}
