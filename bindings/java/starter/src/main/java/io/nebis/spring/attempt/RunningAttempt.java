// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.Answer;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Result;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.rpc.EntryPoint.ReportedFailure;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.support.CallingAttempt;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.support.EffectScope;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.Effects;
import io.nebis.spring.watch.effects.Writes;
import io.nebis.spring.web.ControllerExchange;
import java.lang.ref.Cleaner;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;

/** A call that has claimed its key: runs the method through its plan, and ends the call. */
public final class RunningAttempt implements Execution, AttemptContext {
    private static final String ATTRIBUTE = RunningAttempt.class.getName();
    /** Stands for a controller's response until Spring has rendered it. */
    private static final AttemptEnd NOT_RENDERED = new AttemptEnd(new Facts(Facts.Contract.EXTERNAL,
            Facts.Exit.OTHER_VALUE, Facts.Declaration.NONE, TransactionEnd.COMMITTED, false)
            .with(Circumstance.UNEXAMINED_VALUE, true), Result.doneNotStored());

    /** Ends the call of a future that is dropped without being completed. Its thread starts with the first future. */
    private static final class Abandoned {
        static final Cleaner CLEANER = Cleaner.create();
    }

    private final IdempotentMethod method;
    private final AttemptParts parts;
    private final NativeCall call;
    private final Invocation invocation;
    private final AttemptResults results;
    /** Null unless the method's writes are watched. */
    private final Effects effects;
    /** Null unless the HTTP response is stored. */
    private final ControllerExchange exchange;
    /** Set if the attempt begins in the inner advice. */
    private final MethodInvocation inner;
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    /** The attempt or task that has called the method, or null. */
    private volatile Object caller;
    private volatile Object returned;
    private volatile Function<Response, Result> afterRendering;
    private Response renderedEarly;
    private boolean started;
    private boolean givenUp;
    private volatile boolean detached;
    private Object attachment;

    public RunningAttempt(AttemptParts parts, NativeCall call, Invocation invocation, MethodInvocation inner) {
        this.parts = parts;
        this.call = call;
        this.invocation = invocation;
        this.inner = inner;
        method = invocation.owner();
        effects = method.contract().watchesWrites() ? new Effects(method.contract().resolver()) : null;
        results = new AttemptResults(parts, call, invocation, effects);
        parts.secondCalls().started(invocation);
        exchange = inner == null && method.stored().storesResponses() ? invocation.exchange() : null;
    }

    /** Notes that an exception leaves a protected method, for the protected method that called it. */
    public static void leaving(Throwable failure) {
        if (CurrentAttempt.get() instanceof RunningAttempt caller) {
            caller.results.nestedCallFailed(failure);
        }
    }

    /** The inner advice. An interceptor between the two may have moved the invocation to another thread. */
    public static Object inside(MethodInvocation invocation) throws Throwable {
        return ((ProxyMethodInvocation) invocation).getUserAttribute(ATTRIBUTE) instanceof RunningAttempt attempt
                ? attempt.enter(invocation) : invocation.proceed();
    }

    public Object run() throws Throwable {
        Object value = null;
        Throwable failure = null;
        try {
            if (exchange != null) {
                exchange.capture(method.stored().maxCapturedBytes());
            }
            if (inner == null) {
                invocation.target().setUserAttribute(ATTRIBUTE, this);
            }
            value = parts.plan().run(this);
            failure = value instanceof ReportedFailure reported ? reported.cause() : null;
        } catch (Throwable t) {
            failure = t;
        } finally {
            released.complete(null);
        }
        if (detached) {
            Optional.ofNullable(invocation.stepCall()).ifPresent(StepCall::endsLater);
            if (failure != null) {
                throw failure;
            }
            return withEarlyResponse(value, List.of());
        }
        try (call) {
            if (isOwnResult(failure)) {
                return withEarlyResponse(value, parts.answers().reportIfNotRecorded(call, invocation));
            }
            return method.asReturned(parts.answers().deliver(call, invocation, failure));
        }
    }

    @Override
    public Object proceed() throws Throwable {
        return proceed(invocation.target());
    }

    @Override
    public Object proceed(MethodInvocation copy) throws Throwable {
        Object value = null;
        try {
            value = inner != null ? enter(inner) : copy.proceed();
            invocation.awaitsAdvice(false);
        } catch (Exception failure) {
            // Seata rolls its transaction back for any exception.
            if (parts.plan().beginsGlobalTransaction() || method.entryPoint().replyDespite(copy, failure) == null) {
                throw failure;
            }
            results.threw(null);
        }
        Object reply = method.entryPoint().replyOf(copy, value, () -> effects().ifPresent(Effects::lostSight));
        // A crash test follows only the request's thread.
        return reply instanceof LateReply late && parts.crashHooks() != null ? late.await() : reply;
    }

    @Override
    public MethodInvocation copyOfInvocation() {
        return inner != null ? null : invocation.target().invocableClone();
    }

    @Override
    public Object proceedAndFinish() throws Throwable {
        Object value;
        try {
            value = proceed();
        } catch (Throwable t) {
            finish(failure(t), TransactionEnd.COMMITTED);
            throw t;
        }
        if (value instanceof LateReply late) {
            return finishLater(late, TransactionEnd.COMMITTED);
        }
        if (value != null && method.returnsFuture()) {
            return finishLater((CompletionStage<?>) value);
        }
        finish(returnedToFinish(value), TransactionEnd.COMMITTED);
        return value;
    }

    @Override
    public Runnable occupyThread() {
        if (effects != null) {
            effects.start();
        }
        Object outer = CurrentAttempt.get();
        CurrentAttempt.set(this);
        return () -> {
            CurrentAttempt.set(outer);
            if (effects != null) {
                effects.stop();
            }
        };
    }

    @Override
    public void committed() {
        results.outsideEffects().committed();
    }

    @Override
    public PendingTasks tasks() {
        return results.outsideEffects().tasks();
    }

    /** A record that commits with the method's transaction cannot wait for Spring to render the response. */
    private Result success(Object value) {
        if (exchange == null || method.returnsFuture()
                || parts.answers().advice(invocation).mayChangeValue() && !method.stored().writesOwnResponse()) {
            return results.success(value);
        }
        Function<Response, Result> rendered = results.beforeRendering(value, exchange);
        renderedEarly = exchange.render(value);
        returned = value;
        return rendered.apply(renderedEarly);
    }

    @Override
    public AttemptEnd returned(Object value) {
        if (value instanceof ReportedFailure reported) {
            return isRetryable(reported.cause()) ? failure(reported.cause()) : committedFailure(reported.cause());
        }
        if (value instanceof LateReply) {
            parts.warnings().repliesLate();
            return evident(Circumstance.UNEXAMINED_VALUE, Result.doneNotStored());
        }
        return giveUpUnlessStarted() ? results.notStarted(value, null) : results.ofValue(value, success(value));
    }

    @Override
    public boolean maySucceed(Object value) {
        return value instanceof LateReply || !(value instanceof ReportedFailure) && results.maySucceed(value);
    }

    @Override
    public AttemptEnd returnedToFinish(Object value) {
        if (value instanceof ReportedFailure reported) {
            return failure(reported.cause());
        }
        if (exchange == null || giveUpUnlessStarted()) {
            return returned(value);
        }
        returned = value;
        afterRendering = results.beforeRendering(value, exchange);
        return NOT_RENDERED;
    }

    @Override
    public AttemptEnd failure(Throwable failure) {
        return giveUpUnlessStarted() ? results.notStarted(null, failure) : results.ofFailure(failure);
    }

    @Override
    public AttemptEnd committedFailure(Throwable failure) {
        return results.ofCommittedFailure(failure);
    }

    @Override
    public AttemptEnd rolledBack(Object value) {
        if (value instanceof ReportedFailure reported) {
            return failure(reported.cause());
        }
        if (value instanceof LateReply) {
            return failure(new OutcomeUnknownException("the method's transaction has ended before its reply"));
        }
        return giveUpUnlessStarted() ? results.notStarted(value, null)
                : results.ofUndoneValue(value, TransactionEnd.ROLLED_BACK);
    }

    @Override
    public AttemptEnd evident(Circumstance circumstance, Result encoded) {
        return results.evident(circumstance, encoded);
    }

    @Override
    public Result afterFailedCommit(Result rolledBack) {
        return results.afterFailedCommit(rolledBack);
    }

    @Override
    public boolean hasThrown() {
        return results.hasThrown();
    }

    @Override
    public DecidedEnd decide(AttemptEnd end) {
        return results.decide(end);
    }

    @Override
    public DecidedEnd decide(AttemptEnd end, Writes known) {
        return results.decide(end, known);
    }

    @Override
    public void finish(AttemptEnd end, TransactionEnd transaction) {
        if (end == NOT_RENDERED && transaction.keepsValue()) {
            detach();
            exchange.whenRendered(sent -> finishWithResponse(sent, transaction));
            return;
        }
        AttemptEnd last = end == NOT_RENDERED ? results.ofUndoneValue(returned, transaction) : end.after(transaction);
        if (results.postpone(last, () -> results.finish(last, true))) {
            detach();
        } else {
            results.finish(last, detached);
        }
    }

    /** The caller's future completes after the record. Cancelling it does not stop the work or end the record. */
    @Override
    public CompletableFuture<Object> finishLater(CompletionStage<?> work) {
        return finishAfter(work, TransactionEnd.COMMITTED);
    }

    @Override
    public LateReply finishLater(LateReply late, TransactionEnd transaction) {
        return late.recordedBy(work -> finishAfter(work, transaction));
    }

    private CompletableFuture<Object> finishAfter(CompletionStage<?> work, TransactionEnd transaction) {
        CompletableFuture<Object> answered = new CompletableFuture<>();
        Cleaner.Cleanable closing = Abandoned.CLEANER.register(this, call::close);
        detach();
        work.whenComplete((value, wrapped) -> {
            Throwable failure = wrapped instanceof CompletionException && wrapped.getCause() != null
                    ? wrapped.getCause() : wrapped;
            AttemptEnd result = null;
            try {
                result = failure == null ? returnedToFinish(value) : failure(failure);
                if (result == NOT_RENDERED) {
                    finish(result, TransactionEnd.COMMITTED);
                    answered.complete(value);
                    return;
                }
                call.finish(decide(result.after(transaction)).result());
                answered.complete(isOwnResult(failure) ? value : parts.answers().deliver(call, invocation, failure));
            } catch (Throwable t) {
                parts.answers().protectStatus(t, invocation);
                answered.completeExceptionally(t);
            } finally {
                if (result != NOT_RENDERED) {
                    closing.clean();
                }
            }
        });
        return answered;
    }

    @Override
    public boolean isRetryable(Throwable failure) {
        return results.isRetryable(failure);
    }

    @Override
    public boolean mayCommitAfter(Throwable failure, boolean isWanted) {
        return results.mayCommitAfter(failure, isWanted);
    }

    @Override
    public synchronized boolean giveUpUnlessStarted() {
        givenUp = !started;
        return givenUp;
    }

    @Override
    public Optional<Effects> effects() {
        return Optional.ofNullable(effects);
    }

    @Override
    public IdempotentMethod method() {
        return method;
    }

    @Override
    public NativeCall call() {
        return call;
    }

    @Override
    public void detach() {
        detached = true;
    }

    @Override
    public Object attachment() {
        return attachment;
    }

    @Override
    public void attach(Object state) {
        attachment = state;
    }

    @Override
    public AttemptResults results() {
        return results;
    }

    @Override
    public void withoutEffect(Runnable work) {
        if (effects != null && effects.watchesThisThread()) {
            effects.withoutEffect(() -> EffectScope.withoutEffect(work));
        } else {
            EffectScope.withoutEffect(work);
        }
    }

    @Override
    public void beforeKeyedCall(String destination) {
        if (!results.outsideEffects().hasCommitted() || method.effects() != DeclaredEffects.DATABASE) {
            results.outsideEffects().beforeKeyedCall(destination, effects != null && effects.global().addCall());
        } else if (caller instanceof CallingAttempt outer) {
            outer.beforeKeyedCall(destination);
        }
    }

    private Object enter(MethodInvocation target) throws Throwable {
        if (!start()) {
            // An interceptor has answered the caller and runs the method later, so the key is claimed again.
            released.join();
            return parts.lateStart().run(invocation, target);
        }
        caller = EffectScope.current();
        Runnable leave = occupyThread();
        try {
            results.enteredFrom(caller);
            invocation.refuseIfExpired(call);
            results.starting();
            invocation.awaitsAdvice(true);
            CrashHooks hooks = parts.crashHooks();
            MethodInvocation replying = method.entryPoint().returningReply(target);
            Object value = parts.plan().runInside(this, hooks == null ? replying : hooks.aroundMethod(replying));
            if (invocation.stepCall() != null) {
                invocation.stepCall().checkEntities();
                invocation.stepCall().hasWorked();
            }
            Class<?> type = method.method().getReturnType();
            // Other advice expects a value of the method's own type.
            boolean isReply = value instanceof LateReply || value instanceof ReportedFailure || type == void.class;
            return isReply ? ReturnTypes.empty(type) : results.returned(value);
        } catch (Throwable t) {
            throw results.threw(t);
        } finally {
            leave.run();
        }
    }

    private synchronized boolean start() {
        started = !givenUp;
        return started;
    }

    private void finishWithResponse(Response sent, TransactionEnd transaction) {
        try (call) {
            call.finish(decide(results.ofValue(returned, afterRendering.apply(sent)).after(transaction)).result());
            if (sent != null && sent.body() != null) {
                results.delivering(null);
                parts.answers().inPlaceOf(sent, call, results.isAccepted(call.answer(), null))
                        .ifPresent(exchange::respondWith);
            }
        }
    }

    /** The first caller gets the bytes that are stored. */
    private Object withEarlyResponse(Object value, List<Header> headers) {
        if (renderedEarly != null && value == returned) {
            exchange.respondWith(renderedEarly.with(headers));
        }
        return value;
    }

    /** Returns whether the caller gets the method's own result. If that is an exception, throws it. */
    private boolean isOwnResult(Throwable failure) throws Throwable {
        Answer answer = call.answer();
        if (answer == null && failure == null) {
            throw new IllegalStateException(parts.plan().getClass().getName() + " did not end its call");
        }
        if (answer != null && !results.isAccepted(answer, failure) && !(failure instanceof Error)) {
            return false;
        }
        if (answer != null) {
            results.delivering(failure);
        }
        if (failure == null) {
            return true;
        }
        throw failure;
    }
}
