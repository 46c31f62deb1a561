// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Response;
import java.util.List;

/**
 * How a call ended; see nebis_answer in nebis.h.
 *
 * @param response empty with {@link Outcome#FRESH}, where the caller has the handler's own value
 */
public record Answer(Outcome outcome, Response response, boolean rejected, String refusalType, boolean notStored,
                     boolean recorded, boolean produced, long retryAfterMillis, String message, String problem,
                     int stepId, boolean notExecuted) {
    private static final Outcome[] OUTCOMES = Outcome.values();

    /** Creates the answer of a call that is no step. */
    public Answer(Outcome outcome, Response response, boolean rejected, String refusalType, boolean notStored,
                  boolean recorded, boolean produced, long retryAfterMillis, String message, String problem) {
        this(outcome, response, rejected, refusalType, notStored, recorded, produced, retryAfterMillis, message,
                problem, 0, false);
    }

    /** Returns whether the record knows only that the work has committed; see {@link Result#committed}. */
    public boolean isOnlyCommitted() {
        return (outcome == Outcome.FRESH || outcome == Outcome.REPLAYED) && notStored && response.status() == 0
                && !rejected && stepId == 0;
    }

    static Answer read(Struct answer) {
        Outcome outcome = OUTCOMES[answer.integer("outcome")];
        Struct stored = answer.response("response");
        Response response = outcome == Outcome.FRESH ? new Response(stored.integer("status"), List.of(), new byte[0])
                : stored.toResponse();
        return new Answer(outcome, response, answer.flag("rejected"), answer.text("refusal_type"),
                answer.flag("not_stored"), answer.flag("recorded"), answer.flag("produced"),
                answer.number("retry_after_millis"), answer.text("message"), answer.text("problem"),
                answer.integer("step_id"), answer.flag("not_executed"));
    }
}
