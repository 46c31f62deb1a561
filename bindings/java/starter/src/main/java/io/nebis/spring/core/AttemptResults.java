// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Answer;
import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.NativeCall;
import io.nebis.jni.NativeRules;
import io.nebis.jni.Outcome;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.effects.BeforeEffectRules;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.effects.ResultRules;
import io.nebis.spring.effects.Returned;
import io.nebis.spring.effects.Verdict;
import io.nebis.spring.effects.WriteWatch;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.HttpValues;
import io.nebis.spring.web.UnfinishedRequest;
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

    private static final ResultRules BEFORE_EFFECT = new BeforeEffectRules();

    /**
     * With {@code beforeEffect}, the verdict holds only as long as the method's outside effect has not started.
     * {@code keepsValue} is false for an exception or a rollback.
     */
    private record Provisional(Result result, Verdict verdict, boolean beforeEffect, boolean keepsValue) { }

    private final ProtectedMethod method;
    private final OutsideEffects outside;
    private final Invocation invocation;
    private final AttemptWrites writes;
    /** Null unless the method is a step. */
    private final StepCall stepCall;
    /** Null unless the method has steps. */
    private final CalledSteps steps;
    private final Map<Result, Provisional> provisional = Collections.synchronizedMap(new IdentityHashMap<>(2));
    private volatile boolean ran;
    /** Retry advice has called the method again after a run that may have had an external effect. */
    private volatile boolean earlierEffect;
    private volatile boolean markedNotExecuted;
    /** What the method itself last threw. Advice, such as a fallback, may replace it. */
    private volatile Throwable thrown;
    private volatile Throwable nestedFailure;

    /** {@code watch} may be null, and is asked only if the method's writes are watched. */
    AttemptResults(ProtectedMethod method, Invocation invocation, WriteWatch watch) {
        this.method = method;
        this.invocation = invocation;
        writes = new AttemptWrites(method, method.contract().watchesWrites() ? watch : null);
        outside = new OutsideEffects(method);
        stepCall = invocation.stepCall();
        steps = method.steps().isEmpty() ? null : new CalledSteps();
    }

    /** The method itself starts. Throws if it must not. */
    void starting() {
        boolean mayRepeatEffect = ran && method.effects() == DeclaredEffects.EXTERNAL && !lastRunHadNoEffect();
        if (mayRepeatEffect && stepCall != null) {
            stepCall.checkRepeat(thrown);
        }
        earlierEffect |= mayRepeatEffect;
        ran = true;
        markedNotExecuted = false;
        thrown = null;
        if (invocation.refusal() != null) {
            markedNotExecuted = true;
            throw invocation.refusal();
        }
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

    OutsideEffects outsideEffects() {
        return outside;
    }

    /** Returns whether a value may be final although the attempt has written nothing. */
    boolean maySucceed(Object value) {
        return !markedNotExecuted && method.successRule().maySucceed(value, invocation, outside.hasSuccessfulCall());
    }

    CalledSteps calledSteps() {
        return steps;
    }

    /** Returns whether the caller gets the method's value or, if it is not null, its exception. */
    boolean isAccepted(Answer answer, Throwable failure) {
        if (answer.outcome() != Outcome.FRESH) {
            return false;
        }
        if (failure != null || !method.needsAcceptance() || !UnfinishedRequest.isOpen(answer)) {
            return true;
        }
        // A request that marks itself tells its client of the failure. A listener would acknowledge its message.
        return markedNotExecuted && method.kind() != MethodKind.LISTENER && "unfinished".equals(answer.problem());
    }

    /** The method's value or, if it is not null, its exception has been recorded and goes to the caller. */
    void delivering(NativeCall call, Throwable failure) {
        if (stepCall != null) {
            stepCall.ran(call.answer(), failure, writes.current());
        } else if (failure != null) {
            method.answers().noteOwnFailure(failure, call, invocation);
        }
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
        if (stepCall != null) {
            return method.requests().stepArguments().withChanges(result, stepCall.changes());
        }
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
        return ofValue(value, success, false);
    }

    /** {@code rolledBack} says that the method has rolled its own transaction back. */
    Result ofValue(Object value, Result success, boolean rolledBack) {
        Throwable hidden = thrown;
        if (hidden != null && decidesWhenHidden(hidden)) {
            return ofFailure(hidden, () -> success);
        }
        Returned returned;
        if (hidden != null && method.classifier().allowsRelease(hidden, isNested(hidden))) {
            returned = Returned.FALLBACK;
        } else if (rolledBack) {
            returned = Returned.AFTER_ROLLBACK;
        } else {
            returned = method.successRule().isSuccess(value, success.response(), invocation,
                    outside.hasSuccessfulCall()) ? Returned.SUCCESS : Returned.POSSIBLE_FAILURE;
        }
        return decide(success, rules -> rules.ofValue(value, success.response(), returned), true);
    }

    Result ofFailure(Throwable failure) {
        return ofFailure(failure, null);
    }

    /** {@code replacement} encodes the value that advice has returned in place of the exception, or is null. */
    private Result ofFailure(Throwable failure, Supplier<Result> replacement) {
        Throwable hidden = thrown;
        Throwable deciding = hidden != null && chosen(failure) == null && decidesWhenHidden(hidden) ? hidden : failure;
        Certainty chosen = chosen(deciding);
        int failedStep = steps == null ? 0 : steps.failedStep(deciding);
        if (chosen == null && failedStep != 0) {
            // The engine frees the key only if no step has had an effect.
            chosen = deciding instanceof NotExecutedException ? Certainty.NOT_EXECUTED : Certainty.UNLISTED;
        }
        Result result = new Result(Certainty.UNLISTED, stamp(method.exceptions().encode(failure)), false,
                FailureClassifier.typeNames(deciding), failedStep);
        Verdict own = chosen == null ? null : Verdict.always(chosen);
        return decide(carrying(result, replacement),
                rules -> own != null ? own : rules.ofFailure(deciding, isNested(deciding)));
    }

    Result ofCommittedFailure(Throwable failure) {
        return decide(Result.done(stamp(method.exceptions().encode(failure))),
                rules -> chosen(failure) != null ? Verdict.always(Certainty.DONE) : rules.ofCommittedFailure(failure));
    }

    /** The caller gets a value, but the transaction was rolled back. */
    Result ofRollback(Certainty unwatched, Supplier<Result> success) {
        Throwable hidden = thrown;
        return hidden != null && decidesWhenHidden(hidden) ? ofFailure(hidden, success)
                : decide(carrying(Result.failed(unwatched, "the transaction was rolled back"), success),
                        rules -> rules.ofRollback(unwatched));
    }

    Result ofUndecidedTransaction() {
        return decide(Result.failed(Certainty.UNKNOWN, "it is not known whether the transaction committed"),
                ResultRules::ofUndecidedTransaction);
    }

    /** Advice, such as an open circuit breaker, has answered with the exception or, if that is null, with the value. */
    Result notStarted(Object value, Throwable failure) {
        if (stepCall != null && failure != null) {
            return new Result(Certainty.NOT_EXECUTED, method.exceptions().encode(failure), false,
                    FailureClassifier.typeNames(failure));
        }
        return carrying(Result.failed(Certainty.NOT_EXECUTED, "the method was not called"), () -> success(value));
    }

    /** Returns whether it matters if the attempt has written. A step also tells its request if it has not. */
    boolean dependsOnWrites(Result result) {
        Provisional made = provisional.get(result);
        return made != null && (made.verdict().dependsOnWrites()
                || stepCall != null && made.keepsValue() && method.effects() == DeclaredEffects.DATABASE);
    }

    /** Returns the final form of a result, by what the attempt has written until now. */
    Result review(Result result) {
        if (dependsOnWrites(result)) {
            writes.resolveDoubts();
        }
        Provisional made = provisional.get(result);
        Result reviewed = made == null ? result : with(certaintyOf(made), made.result());
        if (stepCall != null) {
            stepCall.recording(reviewed);
        }
        return reviewed;
    }

    /** Adds the value that a step's request gets despite the failure. {@code success} encodes it, or is null. */
    private Result carrying(Result failure, Supplier<Result> success) {
        return stepCall == null || success == null ? failure : CarriedValue.attach(failure, success.get());
    }

    private Certainty certaintyOf(Provisional made) {
        Certainty certainty = made.keepsValue() ? made.verdict().given(writes.current())
                : writes.judgeFailure(made.verdict());
        boolean hasStartedSince = certainty == Certainty.NOT_EXECUTED && made.beforeEffect() && !outside.ruleOut();
        return hasStartedSince ? Certainty.UNKNOWN : certainty;
    }

    private Result decide(Result failure, Function<ResultRules, Verdict> byRules) {
        return decide(failure, byRules, false);
    }

    private Result decide(Result result, Function<ResultRules, Verdict> byRules, boolean keepsValue) {
        boolean beforeEffect = outside.isBeforeEffect();
        Verdict verdict = markedNotExecuted ? NOT_EXECUTED
                : byRules.apply(beforeEffect ? BEFORE_EFFECT : method.contract().rules());
        if (earlierEffect && lastRunHadNoEffect()) {
            verdict = Verdict.always(Certainty.UNKNOWN);
        }
        Result made = with(verdict.unwatched(), result);
        provisional.put(made, new Provisional(result, verdict, beforeEffect, keepsValue));
        return made;
    }

    private boolean lastRunHadNoEffect() {
        Throwable failure = thrown;
        return markedNotExecuted || failure != null && isRetryable(failure);
    }

    private boolean decidesWhenHidden(Throwable failure) {
        return method.contract().rules().decidesWhenHidden(failure, chosen(failure) != null);
    }

    private Certainty chosen(Throwable failure) {
        return steps != null && steps.isRefusal(failure) ? Certainty.REJECTED
                : method.classifier().chosen(failure, isNested(failure));
    }

    /** An exception that already has its response has left another protected method, on whatever thread. */
    private boolean isNested(Throwable failure) {
        if (steps != null && steps.threw(failure)) {
            return true;
        }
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

    private Result with(Certainty certainty, Result result) {
        boolean isExceptionOfStep = stepCall != null && ExceptionCodec.isException(result.response());
        if (result.certainty() != Certainty.DONE || certainty == Certainty.DONE || isExceptionOfStep) {
            return new Result(certainty, result.response(), result.notStored(), result.exceptionTypes(),
                    result.failedStep());
        }
        // The engine logs a failure's text, which must not be a response body.
        return carrying(Result.failed(certainty, certainty == Certainty.NOT_EXECUTED ? "the method had no effect"
                : "the method returned the status " + result.response().status()), () -> result);
    }
}
