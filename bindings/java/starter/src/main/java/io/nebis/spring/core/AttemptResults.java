// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.NativeRules;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.spring.effects.Causes;
import io.nebis.spring.effects.Effects;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** Makes the results of one attempt, and decides whether a failure releases the key. */
final class AttemptResults {
    private final ProtectedMethod method;
    private final Invocation invocation;
    /** The failures that neither the application nor its settings decide, each with its result after a commit. */
    private final Map<Result, Result> afterCommit = new IdentityHashMap<>(2);
    /** Null unless the operation releases the keys of failures. */
    private volatile Effects effects;

    AttemptResults(ProtectedMethod method, Invocation invocation) {
        this.method = method;
        this.invocation = invocation;
    }

    void watch(Effects started) {
        effects = started;
    }

    Effects effects() {
        return effects;
    }

    Result ofValue(Object value) {
        Result result = method.success(value);
        return result.notStored() ? result : Result.done(stamp(result.response()));
    }

    /** The engine removes credentials, unless {@code http.replay-headers} names them. */
    Result ofResponse(Response sent) {
        if (sent.body() == null) {
            return new Result(Certainty.DONE, new Response(sent.status(), List.of(), new byte[0]), true, List.of());
        }
        List<Header> headers = sent.headers().stream().filter(header -> NativeRules.mayReplay(header.name())).toList();
        return Result.done(stamp(new Response(sent.status(), headers, sent.body())));
    }

    /** Applies the HTTP status of a stored value. {@code failed} says that the value reports a failure anyway. */
    synchronized Result classify(Result success, boolean failed) {
        Response response = success.response();
        Certainty certainty = response.status() == 200 ? Certainty.DONE
                : NativeRules.httpCertainty(response.status(), response.headers());
        Result result = certainty == Certainty.DONE ? success
                : Result.failed(certainty, "the method returned the status " + response.status());
        if (certainty != Certainty.UNKNOWN && (failed || response.status() >= 400)) {
            afterCommit.put(result, success);
        }
        return result;
    }

    synchronized Result ofFailure(Throwable failure, boolean nested) {
        FailureClassifier classifier = method.classifier();
        Certainty chosen = classifier.chosen(failure, nested);
        Certainty certainty = chosen != null ? chosen : classifier.byDefault(failure, nested);
        Result result = new Result(certainty, stamp(method.exceptions().encode(failure)), false,
                FailureClassifier.typeNames(failure));
        if (chosen != null || !method.watchesEffects()) {
            return result;
        }
        if (Causes.includeLostReply(failure)) {
            return with(Certainty.UNKNOWN, result);
        }
        boolean refuses = !nested && FailureClassifier.isBusinessFailure(failure);
        afterCommit.put(result, with(refuses ? Certainty.REJECTED : Certainty.UNKNOWN, result));
        return result;
    }

    synchronized Result ofCommittedFailure(Throwable failure, boolean nested) {
        Result result = Result.done(stamp(method.exceptions().encode(failure)));
        if (method.watchesEffects() && method.classifier().chosen(failure, nested) == null
                && !Causes.includeLostReply(failure)) {
            afterCommit.put(result, result);
        }
        return result;
    }

    synchronized Result ofRollback(Certainty certainty) {
        Result result = Result.failed(certainty, "the transaction was rolled back");
        afterCommit.put(result, with(Certainty.UNKNOWN, result));
        return result;
    }

    /** See {@link Execution#review}. */
    synchronized Result review(Result result) {
        Result committed = effects == null ? null : afterCommit.get(result);
        if (committed == null) {
            return result;
        }
        if (effects.mayHaveCommitted()) {
            return committed;
        }
        // The engine logs a failure's text, which must not be a response body.
        return result.certainty() == Certainty.DONE
                ? Result.failed(Certainty.NOT_EXECUTED, "the method reported a failure and committed nothing")
                : with(Certainty.NOT_EXECUTED, result);
    }

    private Response stamp(Response response) {
        return method.replayRules().stamp(response, invocation.built().keyIsContent());
    }

    private static Result with(Certainty certainty, Result result) {
        return new Result(certainty, result.response(), false, result.exceptionTypes());
    }
}
