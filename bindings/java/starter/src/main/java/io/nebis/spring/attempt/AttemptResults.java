// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.Answer;
import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeRules;
import io.nebis.engine.Outcome;
import io.nebis.engine.Result;
import io.nebis.engine.StepReport;
import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.declare.FailureClassifier;
import io.nebis.spring.declare.FailureClassifier.Choice;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.replay.AdviceChain;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.rules.AttemptRules;
import io.nebis.spring.rules.Decision;
import io.nebis.spring.rules.Decision.Action;
import io.nebis.spring.rules.Decision.Reason;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.steps.CalledSteps;
import io.nebis.spring.steps.CarriedValue;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.support.Causes;
import io.nebis.spring.value.ExceptionCodec;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.WriteWatch;
import io.nebis.spring.watch.effects.Writes;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.HttpValues;
import io.nebis.spring.web.OpenRequest;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** Collects the {@link Facts} of one attempt, and encodes what {@link AttemptRules} makes of them. */
public final class AttemptResults {
    private final NativeCall call;
    private final IdempotentMethod method;
    private final AttemptParts parts;
    private final AdviceChain advice;
    private final OutsideEffects outside;
    private final Invocation invocation;
    private final AttemptWrites writes;
    private final SharedValue shared;
    /** Null unless the method is a step. */
    private final StepCall stepCall;
    /** Null unless the method has steps. */
    private final CalledSteps steps;
    private volatile boolean ran;
    /** Retry advice has called the method again after a run that may have had an external effect. */
    private volatile boolean earlierEffect;
    private volatile boolean markedNotExecuted;
    /** What the method itself last threw. Advice, such as a fallback, may replace it. */
    private volatile Throwable thrown;
    private volatile Throwable nestedFailure;
    /** The caller gets the method's exception although the record has only the commit. */
    private volatile boolean keepsOwnFailure;

    /** {@code watch} may be null, and is asked only if the method's writes are watched. */
    public AttemptResults(AttemptParts parts, NativeCall call, Invocation invocation, WriteWatch watch) {
        this.parts = parts;
        this.call = call;
        this.invocation = invocation;
        method = invocation.owner();
        advice = parts.answers().advice(invocation);
        writes = new AttemptWrites(method, parts.warnings(), method.contract().watchesWrites() ? watch : null);
        outside = new OutsideEffects(method, call, writes, invocation.request());
        shared = new SharedValue(invocation, advice);
        stepCall = invocation.stepCall();
        steps = !method.hasSteps() ? null : new CalledSteps();
        if (steps != null && watch instanceof Effects effects) {
            effects.leaveOutSteps();
            effects.guardWrites(outside::markRecord);
        }
    }

    /** {@code outer} is the attempt that calls the method, or null. Throws if its record cannot be marked. */
    void enteredFrom(Object outer) {
        try {
            outside.enteredFrom(outer);
        } catch (IllegalStateException unmarked) {
            markedNotExecuted = !ran;
            throw unmarked;
        }
    }

    /** The method itself starts. Throws if it must not. */
    public void starting() {
        boolean mayRepeatEffect = ran && method.effects() == DeclaredEffects.EXTERNAL && !lastRunHadNoEffect();
        if (mayRepeatEffect && stepCall != null) {
            stepCall.checkRepeat(thrown);
        }
        method.contract().staticClients().run();
        earlierEffect |= mayRepeatEffect;
        ran = true;
        markedNotExecuted = false;
        thrown = null;
        shared.forget();
        if (invocation.refusal() != null) {
            markedNotExecuted = true;
            throw invocation.refusal();
        }
        if (invocation.exchange() != null && !invocation.exchange().mayRun()) {
            markedNotExecuted = true;
            throw new NotExecutedException("the request is not valid, and the record that answered it has expired");
        }
    }

    /** Returns the exception that the method's advice gets. */
    public Throwable threw(Throwable failure) {
        thrown = steps == null ? failure : steps.forCaller(failure);
        return thrown;
    }

    /** Returns whether the method's last run ended with an exception. */
    boolean hasThrown() {
        return thrown != null;
    }

    /** An exception leaves a protected method that this one called. */
    void nestedCallFailed(Throwable failure) {
        nestedFailure = failure;
    }

    /** The method itself has returned this value. Returns what its advice gets. */
    Object returned(Object value) {
        if (stepCall != null) {
            method.successRule().checkValueOfStep(value);
        }
        return shared.follow(value);
    }

    OutsideEffects outsideEffects() {
        return outside;
    }

    /** Returns whether a value may be final although the attempt has written nothing. */
    boolean maySucceed(Object value) {
        return !markedNotExecuted && method.successRule().maySucceed(value, invocation.target(), invocation.exchange());
    }

    CalledSteps calledSteps() {
        return steps;
    }

    /** Returns whether the caller gets the method's value or, if it is not null, its exception. */
    boolean isAccepted(Answer answer, Throwable failure) {
        if (answer.outcome() != Outcome.FRESH || answer.isOnlyCommitted() && !keepsOwnFailure) {
            return false;
        }
        if (steps != null && failure != null && answer.rejected() && Causes.of(failure).anyMatch(cause ->
                cause instanceof IdempotentException own && "stopped".equals(own.getProblem()) && steps.threw(own))) {
            return false; // the engine has ended the stopped request, because it is fully undone
        }
        if (failure != null || !method.hasSteps() || !OpenRequest.isLeftOpen(answer.problem())) {
            return true;
        }
        // A request that marks itself tells its client of the failure. A listener would acknowledge its message.
        return markedNotExecuted && method.kind() != MethodKind.LISTENER && "unfinished".equals(answer.problem());
    }

    /** The method's value or, if it is not null, its exception has been recorded and goes to the caller. */
    void delivering(Throwable failure) {
        if (stepCall != null) {
            stepCall.ran(call.answer(), failure);
        } else {
            parts.answers().noteOwnResult(failure, call, invocation);
        }
    }

    void markNotExecuted() {
        markedNotExecuted = true;
    }

    boolean isRetryable(Throwable failure) {
        return markedNotExecuted || choose(failure).declaration() == Declaration.RETRY;
    }

    /** A commit ends the request. So an exception that a retry could get past rolls back, even a checked one. */
    boolean mayCommitAfter(Throwable failure, boolean isWanted) {
        // No method was written for what an operator decides.
        if (failure == null || isRetryable(failure) || Causes.of(failure).anyMatch(steps::isSettled)) {
            return failure == null && !markedNotExecuted;
        }
        Declaration declared = choose(failure).declaration();
        if (declared == Declaration.REFUSAL || declared == Declaration.DONE
                || Causes.of(failure).anyMatch(steps::isRefusal)) {
            return true;
        }
        boolean mayPass = invocation.isResumed() || declared == Declaration.UNKNOWN || steps.failedStep(failure) != 0;
        return !mayPass && (isWanted || !call.hasStepEffects());
    }

    /** Encodes a value. */
    public Result success(Object value) {
        Result advised = method.stored().success(value);
        Result own = shared.inPlaceOf(advised);
        Result result = advice.stamp(invocation.filled().addTo(own != null ? own : advised, value),
                own != null || invocation.awaitsAdvice());
        if (stepCall != null) {
            return stepCall.arguments().withChanges(result, stepCall.changes(), method.stored().maxResponseBytes());
        }
        return result.notStored() ? result : Result.done(stamp(result.response()));
    }

    /**
     * Call it before Spring renders a controller's value. The function takes the rendered response, or null. If advice
     * has changed the value, as by encrypting it with a key of this login, the value is stored and rendered again.
     */
    Function<Response, Result> beforeRendering(Object value, ControllerExchange exchange) {
        boolean mayBeTailored = shared.mayBeTailored(exchange);
        Result unchanged = mayBeTailored || exchange.hasResponseAdvice() ? success(value) : null;
        return sent -> {
            if (sent == null) {
                return unchanged != null ? unchanged : success(value);
            }
            boolean changed = exchange.hasResponseAdvice() && !unchanged.notStored()
                    && (exchange.adviceReplaced(HttpValues.bodyOf(value))
                    || !Arrays.equals(unchanged.response().body(), success(value).response().body()));
            return changed || mayBeTailored && shared.replaces(sent, unchanged) ? unchanged : ofResponse(sent);
        };
    }

    /** Describes a value that the caller gets, and which {@code success} encodes. */
    public AttemptEnd ofValue(Object value, Result success) {
        Throwable hidden = thrown;
        if (hidden != null && decidesWhenHidden(hidden)) {
            return ofFailure(hidden, () -> success);
        }
        boolean isFallback = hidden != null && (!isDeclared(hidden) || isRetryable(hidden));
        Exit exit = isFallback ? Exit.FALLBACK
                : method.successRule().exitOf(value, success.response(), invocation.target(), invocation.exchange());
        boolean tellsEngine = exit == Exit.FAILURE_VALUE && (steps != null || stepCall != null);
        return end(exit, Choice.NONE, tellsEngine ? success.with(List.of(Result.RETURNED_FAILURE)) : success);
    }

    /** Describes a value that cannot be the result. Only a step's request gets it again, so no other is encoded. */
    AttemptEnd ofUndoneValue(Object value, TransactionEnd transaction) {
        return ofValue(value, stepCall == null ? Result.doneNotStored() : success(value)).after(transaction);
    }

    public AttemptEnd ofFailure(Throwable failure) {
        return ofFailure(failure, null);
    }

    /** {@code replacement} encodes the value that advice has returned in place of the exception, or is null. */
    private AttemptEnd ofFailure(Throwable failure, Supplier<Result> replacement) {
        Throwable hidden = thrown;
        Throwable deciding = hidden != null && !isDeclared(failure) && decidesWhenHidden(hidden) ? hidden : failure;
        Choice choice = choose(deciding);
        int failedStep = steps == null ? 0 : steps.failedStep(deciding);
        if (failedStep != 0 && !choice.declaration().decides()) {
            // The engine frees the key only if no step has had an effect.
            choice = new Choice(deciding instanceof NotExecutedException ? Declaration.RETRY
                    : Declaration.LEFT_TO_ENGINE, false);
        }
        Result encoded = new Result(Certainty.UNLISTED, stamp(method.exceptions().encode(failure)), false,
                FailureClassifier.typeNames(deciding), failedStep, method.classifier().engineFlags());
        boolean isNoReply = method.entryPoint().isNoReply(deciding);
        return end(isNoReply || FailureClassifier.isTemporary(deciding) ? Exit.TEMPORARY_EXCEPTION : Exit.EXCEPTION,
                choice, carrying(advice.stampFailure(encoded, replacement != null), replacement))
                .with(Circumstance.NO_REPLY, isNoReply)
                .with(Circumstance.EXPLAINED, failedStep != 0 || method.classifier().isFinal(deciding))
                .with(Circumstance.BUG, isBugAfterCompletion(deciding))
                .with(Circumstance.TRANSIENT_DATABASE_FAILURE, FailureClassifier.isTransientInDatabase(deciding));
    }

    AttemptEnd ofCommittedFailure(Throwable failure) {
        Result encoded = Result.done(stamp(method.exceptions().encode(failure)))
                .with(steps == null ? List.of() : List.of(Result.RETURNED_FAILURE));
        return end(Exit.COMMITTED_EXCEPTION, new Choice(choose(failure).declaration(), false),
                advice.stampFailure(encoded, invocation.awaitsAdvice()))
                .with(Circumstance.NO_REPLY, method.entryPoint().isNoReply(failure));
    }

    /** Advice, such as an open circuit breaker, has answered with the exception or, if that is null, with the value. */
    public AttemptEnd notStarted(Object value, Throwable failure) {
        return evident(Circumstance.NOT_STARTED, stepCall != null && failure != null
                ? new Result(Certainty.NOT_EXECUTED, method.exceptions().encode(failure), false,
                        FailureClassifier.typeNames(failure))
                : carrying(Result.failed(Certainty.NOT_EXECUTED, "the method was not called"), () -> success(value)));
    }

    /** Describes an end that this circumstance decides alone. */
    AttemptEnd evident(Circumstance circumstance, Result encoded) {
        Exit exit = encoded.certainty() == Certainty.DONE ? Exit.OTHER_VALUE : Exit.EXCEPTION;
        return end(exit, Choice.NONE, encoded).with(circumstance, true);
    }

    /** Returns whether it matters if the attempt has written. A step also tells its request if it has not. */
    boolean dependsOnWrites(AttemptEnd end) {
        Facts facts = end.facts();
        boolean isValueOfStep = facts.contract() == Contract.DATABASE_STEP && facts.keepsValue();
        boolean mayBeResumed = steps != null && (facts.exit().isFailure() || !facts.keepsValue());
        return !AttemptRules.isEvident(facts)
                && (AttemptRules.dependsOnWrites(facts) || isValueOfStep || mayBeResumed);
    }

    /** Decides by what the attempt has written until now. */
    public DecidedEnd decide(AttemptEnd end) {
        writes.resolve(dependsOnWrites(end));
        DecidedEnd decided = decideNow(end);
        if (decided.action() == Action.REPORT_COMMIT) {
            parts.warnings().hidesFailure(thrown);
        }
        keepsOwnFailure = decided.action() == Action.REPORT_COMMIT_TO_RETRIES;
        return stepCall == null ? decided : new DecidedEnd(decided.action(), stepCall.recording(decided.result()));
    }

    /** Decides, and finishes a blocking call. */
    void finish(AttemptEnd end, boolean closesCall) {
        try {
            call.finish(decide(end).result());
        } finally {
            if (closesCall) {
                call.close();
            }
        }
    }

    /** Decides for these writes, whatever the attempt's own watch has seen. */
    DecidedEnd decide(AttemptEnd end, Writes known) {
        return encode(end, AttemptRules.decide(end.facts(), known));
    }

    Result afterFailedCommit(Result rolledBack) {
        String effect = method.mayHold() ? outside.conclude(true, null) : null;
        return effect == null ? rolledBack : naming(effect, rolledBack.with(Certainty.UNKNOWN));
    }

    /** Another thread may have started an effect since the method ended. */
    private DecidedEnd decideNow(AttemptEnd end) {
        Facts facts = end.facts();
        Decision decision = writes.decide(facts);
        boolean retryMayRun = AttemptRules.letsRetryRun(facts, decision);
        String effect = outside.conclude(retryMayRun, writes.repeatable(outside.hasMarkedJournal()));
        if (retryMayRun && effect != null) {
            parts.warnings().wouldRepeat(effect);
            decision = writes.decide(facts.with(Circumstance.SEEN_EFFECT, true));
        } else if (AttemptRules.needsEffectRuledOut(facts, decision) && !outside.ruleOut()) {
            decision = writes.decide(facts.afterEffect());
        }
        if (steps != null) {
            boolean stops = effect != null && method.mayHold() || steps.transaction().hasUnmarkedWriteOfStep();
            call.reportStep(0, stops ? StepReport.HAD_OWN_EFFECT : StepReport.HAD_NO_OWN_EFFECT);
        }
        outside.ended(steps == null ? decision.action() == Action.FREE
                : retryMayRun && effect == null && facts.contract() == Contract.STEPS_WITHOUT_EFFECT);
        DecidedEnd decided = encode(end, decision);
        return decision.reason() != Reason.SEEN_EFFECT ? decided
                : new DecidedEnd(decided.action(), naming(effect, decided.result()));
    }

    /** Returns whether this end lets a retry run, unless a task that has not ended has an effect. */
    boolean dependsOnTasks(AttemptEnd end) {
        if (!outside.tasks().exist()) {
            return false;
        }
        writes.resolve(dependsOnWrites(end));
        return writes.repeatable(outside.hasMarkedJournal()) == null
                && AttemptRules.letsRetryRun(end.facts(), writes.preview(end.facts()));
    }

    /** Returns whether the action will run after the tasks. A step, and a value after steps, need the answer now. */
    boolean postpone(AttemptEnd end, Runnable finish) {
        boolean needsAnswer = stepCall != null || steps != null && end.facts().exit().isValue();
        return !needsAnswer && dependsOnTasks(end) && outside.tasks().postpone(finish);
    }

    /** The text becomes the cause of the hold. A step's result also carries what its request has received. */
    private Result naming(String effect, Result held) {
        return stepCall != null ? held
                : failed(held.certainty(), "a retry would repeat " + effect, held.exceptionTypes())
                        .withFlag(Result.SAFE_TEXT);
    }

    private AttemptEnd end(Exit exit, Choice choice, Result encoded) {
        Choice own = markedNotExecuted ? new Choice(Declaration.MARKED_NOT_EXECUTED, false) : choice;
        Facts facts = new Facts(contract(), exit, own.declaration(), TransactionEnd.COMMITTED,
                earlierEffect && lastRunHadNoEffect());
        boolean isResolvable = exit.isValue() && encoded.response().status() >= 500
                && "ask".equals(method.operation().setting("on-unknown"));
        return new AttemptEnd(facts.with(Circumstance.LISTED, own.isListed())
                .with(Circumstance.RESOLVABLE_ERROR, isResolvable)
                .with(Circumstance.MAY_HOLD, method.mayHold())
                .with(Circumstance.RESUMED, invocation.isResumed()), encoded);
    }

    private Contract contract() {
        if (steps != null) {
            return call.hasStepEffects() ? Contract.STEPS : Contract.STEPS_WITHOUT_EFFECT;
        }
        return switch (method.effects()) {
            case DATABASE -> stepCall == null ? Contract.DATABASE : Contract.DATABASE_STEP;
            case EXTERNAL -> outside.isBeforeEffect() ? Contract.BEFORE_EFFECT : Contract.EXTERNAL;
        };
    }

    private DecidedEnd encode(AttemptEnd end, Decision decision) {
        return new DecidedEnd(decision.action(),
                decision.action().storesOnlyCommit() ? Result.committed() : resultOf(end, decision));
    }

    private Result resultOf(AttemptEnd end, Decision decision) {
        Certainty certainty = decision.certainty();
        if (decision.reason() == Reason.EVIDENT) {
            return end.encoded().with(certainty);
        }
        TransactionEnd transaction = end.facts().transaction();
        Result encoded = end.encoded();
        if (transaction == TransactionEnd.UNDECIDED && decision.reason() != Reason.DECLARATION) {
            return failed(certainty, "it is not known whether the transaction committed", encoded.exceptionTypes());
        }
        boolean isExceptionOfStep = stepCall != null && ExceptionCodec.isException(encoded.response());
        if (encoded.certainty() != Certainty.DONE || certainty == Certainty.DONE || isExceptionOfStep) {
            return encoded.with(certainty);
        }
        // The engine logs a failure's text, which must not be a response body.
        String text = !transaction.keepsValue() ? "the transaction was rolled back"
                : certainty == Certainty.NOT_EXECUTED ? "the method had no effect"
                : "the method returned the status " + encoded.response().status();
        return carrying(failed(certainty, text, List.of()), () -> encoded);
    }

    private Result failed(Certainty certainty, String text, List<String> exceptionTypes) {
        return new Result(certainty, Result.failed(certainty, text).response(), false, exceptionTypes, 0,
                method.classifier().engineFlags());
    }

    /** Adds the value that a step's request gets despite the failure. {@code success} encodes it, or is null. */
    private Result carrying(Result failure, Supplier<Result> success) {
        return stepCall == null || success == null ? failure : CarriedValue.attach(failure, success.get());
    }

    private boolean lastRunHadNoEffect() {
        Throwable failure = thrown;
        return markedNotExecuted || failure != null && isRetryable(failure);
    }

    /** Returns whether the method's exception still decides after advice has replaced it. */
    private boolean decidesWhenHidden(Throwable failure) {
        boolean followsCompletion = writes.progress() == Progress.COMPLETE && FailureClassifier.isTemporary(failure)
                || isBugAfterCompletion(failure);
        return method.effects() == DeclaredEffects.EXTERNAL || steps != null || isDeclared(failure)
                || followsCompletion;
    }

    private boolean isBugAfterCompletion(Throwable failure) {
        return writes.progress() == Progress.COMPLETE && method.bugs().include(failure);
    }

    private boolean isDeclared(Throwable failure) {
        return choose(failure).declaration().decides();
    }

    /** No list or classifier was written for a call without a reply. */
    private Choice choose(Throwable failure) {
        if (method.entryPoint().isNoReply(failure)) {
            return Choice.NONE;
        }
        return steps != null && steps.isRefusal(failure) ? new Choice(Declaration.REFUSAL, false)
                : method.classifier().choose(failure, isNested(failure));
    }

    /** An exception that already has its response has left another protected method, on whatever thread. */
    private boolean isNested(Throwable failure) {
        if (steps != null && steps.threw(failure)) {
            return true;
        }
        return failure == nestedFailure || failure instanceof IdempotentException own && own.getHttpResponse() != null;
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
        return parts.replayRules().stamp(response, invocation);
    }
}
