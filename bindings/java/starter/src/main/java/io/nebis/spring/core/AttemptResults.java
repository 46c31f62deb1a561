// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.NativeRules;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.effects.ResultRules;
import io.nebis.spring.effects.Verdict;
import io.nebis.spring.effects.Writes;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.HttpValues;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Decides the result of one attempt, for controllers, services, listeners and Monos. The application's own decisions
 * come first, and then the method's {@link ResultRules}. A result is provisional until {@link #review}.
 */
final class AttemptResults {
    private static final Verdict NOT_EXECUTED = Verdict.always(Certainty.NOT_EXECUTED);

    private record Provisional(Result result, Verdict verdict) { }

    private final ProtectedMethod method;
    private final ResultRules rules;
    private final Invocation invocation;
    private final Supplier<Writes> writes;
    private final Map<Result, Provisional> provisional = Collections.synchronizedMap(new IdentityHashMap<>(2));
    private volatile boolean ran;
    /** Retry advice has called the method again after a run that may have had an external effect. */
    private volatile boolean earlierEffect;
    private volatile boolean markedNotExecuted;
    /** What the method itself last threw. Advice, such as a fallback, may replace it. */
    private volatile Throwable thrown;
    private volatile Throwable nestedFailure;
    private volatile Throwable stepRefusal;

    /** {@code writes} is asked only if the method's writes are watched. */
    AttemptResults(ProtectedMethod method, Invocation invocation, Supplier<Writes> writes) {
        this.method = method;
        this.invocation = invocation;
        this.writes = method.contract().watchesWrites() ? writes : () -> Writes.UNWATCHED;
        rules = method.contract().rules();
    }

    /** The method itself starts. Throws if it must not. */
    void starting() {
        earlierEffect |= ran && method.effects() == DeclaredEffects.EXTERNAL && !lastRunHadNoEffect();
        ran = true;
        markedNotExecuted = false;
        thrown = null;
        if (invocation.exchange() != null && !invocation.exchange().mayRun()) {
            markedNotExecuted = true;
            throw new NotExecutedException("the request is not valid, and the record that answered it has expired");
        }
    }

    void threw(Throwable failure) {
        thrown = failure;
    }

    /** Returns whether the method's last run ended with an exception. */
    boolean hasThrown() {
        return thrown != null;
    }

    /** An exception leaves a protected method that this one called. */
    void nestedCallFailed(Throwable failure) {
        nestedFailure = failure;
    }

    void stepRefused(Throwable refusal) {
        stepRefusal = refusal;
    }

    void markNotExecuted() {
        markedNotExecuted = true;
    }

    boolean isRetryable(Throwable failure) {
        return markedNotExecuted || method.classifier().isRetryable(failure, isNested(failure));
    }

    /** Encodes a value. */
    Result success(Object value) {
        Result result = method.stored().success(value);
        return result.notStored() ? result : Result.done(stamp(result.response()));
    }

    /**
     * Call it before Spring renders a controller's value. The function takes the rendered response, or null. If advice
     * has changed the value, as by encrypting it with a key of this login, the value is stored and rendered again.
     */
    Function<Response, Result> beforeRendering(Object value, ControllerExchange exchange) {
        Result unchanged = exchange.hasResponseAdvice() ? success(value) : null;
        return sent -> {
            if (sent == null) {
                return unchanged != null ? unchanged : success(value);
            }
            boolean changed = unchanged != null && !unchanged.notStored()
                    && (exchange.adviceReplaced(HttpValues.bodyOf(value))
                    || !Arrays.equals(unchanged.response().body(), success(value).response().body()));
            return changed ? unchanged : ofResponse(sent);
        };
    }

    /** Decides about a value that the caller gets, and which {@code success} encodes. */
    Result ofValue(Object value, Result success) {
        Throwable hidden = thrown;
        if (hidden != null && decidesWhenHidden(hidden)) {
            return ofFailure(hidden);
        }
        boolean replacesFailure = hidden != null && method.classifier().allowsRelease(hidden, isNested(hidden));
        return decide(success, rules.ofValue(value, success.response(), replacesFailure));
    }

    Result ofFailure(Throwable failure) {
        Throwable hidden = thrown;
        Throwable deciding = hidden != null && chosen(failure) == null && decidesWhenHidden(hidden) ? hidden : failure;
        Certainty chosen = chosen(deciding);
        Result result = new Result(Certainty.UNLISTED, stamp(method.exceptions().encode(failure)), false,
                FailureClassifier.typeNames(deciding));
        return decide(result, chosen != null ? Verdict.always(chosen) : rules.ofFailure(deciding, isNested(deciding)));
    }

    Result ofCommittedFailure(Throwable failure) {
        return decide(Result.done(stamp(method.exceptions().encode(failure))),
                chosen(failure) != null ? Verdict.always(Certainty.DONE) : rules.ofCommittedFailure(failure));
    }

    /** The caller gets a value, but the transaction was rolled back. */
    Result ofRollback(Certainty unwatched) {
        Throwable hidden = thrown;
        return hidden != null && decidesWhenHidden(hidden) ? ofFailure(hidden)
                : decide(Result.failed(unwatched, "the transaction was rolled back"), rules.ofRollback(unwatched));
    }

    Result ofUndecidedTransaction() {
        return decide(Result.failed(Certainty.UNKNOWN, "it is not known whether the transaction committed"),
                rules.ofUndecidedTransaction());
    }

    static Result notStarted() {
        return Result.failed(Certainty.NOT_EXECUTED, "the method was not called");
    }

    /** Returns the final form of a result, by what the attempt has written until now. */
    Result review(Result result) {
        Provisional made = provisional.get(result);
        return made == null ? result : with(made.verdict().given(writes.get()), made.result());
    }

    private Result decide(Result result, Verdict byRules) {
        Verdict verdict = markedNotExecuted ? NOT_EXECUTED : byRules;
        if (earlierEffect && lastRunHadNoEffect()) {
            verdict = Verdict.always(Certainty.UNKNOWN);
        }
        Result made = with(verdict.unwatched(), result);
        provisional.put(made, new Provisional(result, verdict));
        return made;
    }

    private boolean lastRunHadNoEffect() {
        Throwable failure = thrown;
        return markedNotExecuted || failure != null && isRetryable(failure);
    }

    private boolean decidesWhenHidden(Throwable failure) {
        return rules.decidesWhenHidden(failure, chosen(failure) != null);
    }

    private Certainty chosen(Throwable failure) {
        return failure == stepRefusal ? Certainty.REJECTED : method.classifier().chosen(failure, isNested(failure));
    }

    /** An exception that already has its response has left another protected method, on whatever thread. */
    private boolean isNested(Throwable failure) {
        return failure == nestedFailure || failure instanceof IdempotentException own && own.getHttpResponse() != null
                && (method.effects().isDeclared() || ProtectedMethod.returnsMono(method.method()));
    }

    /** The engine removes credentials, unless {@code http.replay-headers} names them. */
    private Result ofResponse(Response sent) {
        if (sent.body() == null) {
            return new Result(Certainty.DONE, new Response(sent.status(), List.of(), new byte[0]), true, List.of());
        }
        List<Header> headers = sent.headers().stream().filter(header -> NativeRules.mayReplay(header.name())).toList();
        return Result.done(stamp(new Response(sent.status(), headers, sent.body())));
    }

    private Response stamp(Response response) {
        return method.replayRules().stamp(response, invocation);
    }

    private static Result with(Certainty certainty, Result result) {
        if (result.certainty() != Certainty.DONE || certainty == Certainty.DONE) {
            return new Result(certainty, result.response(), result.notStored(), result.exceptionTypes());
        }
        // The engine logs a failure's text, which must not be a response body.
        return Result.failed(certainty, certainty == Certainty.NOT_EXECUTED ? "the method had no effect"
                : "the method returned the status " + result.response().status());
    }
}
