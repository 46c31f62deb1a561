// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Answer;
import io.nebis.jni.Attempt;
import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.NativeCall;
import io.nebis.jni.Outcome;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.effects.Causes;
import io.nebis.spring.effects.Effects;
import io.nebis.spring.effects.Envelopes;
import io.nebis.spring.listener.ListenerResults;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.HttpValues;
import java.lang.ref.Cleaner;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;

/** A call that has claimed its key: runs the method through its plan, and ends the call. */
public final class RunningAttempt implements Execution, IdempotentContext {
    private static final ThreadLocal<RunningAttempt> CURRENT = new ThreadLocal<>();
    private static final String ATTRIBUTE = RunningAttempt.class.getName();
    /** Stands for a controller's response until Spring has rendered it. */
    private static final Result NOT_RENDERED = Result.doneNotStored();
    private static final IdempotentContext UNPROTECTED = new IdempotentContext() {
        @Override
        public Attempt attempt() {
            return new Attempt("", "", "", 0, 1);
        }

        @Override
        public boolean holdsLease() {
            return true;
        }
    };

    /** Ends the call of a future that is dropped without being completed. Its thread starts with the first future. */
    private static final class Abandoned {
        static final Cleaner CLEANER = Cleaner.create();
    }

    private final ProtectedMethod method;
    private final NativeCall call;
    private final Invocation invocation;
    private final AttemptResults results;
    /** Null unless the HTTP response is stored. */
    private final ControllerExchange exchange;
    /** Set if the attempt begins in the inner advice. */
    private final MethodInvocation inner;
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile Throwable nestedFailure;
    /** What the method itself last threw. Advice, such as a fallback, may turn it into a value. */
    private volatile Throwable thrown;
    private volatile Object returned;
    private Response renderedEarly;
    private boolean started;
    private boolean givenUp;
    private volatile boolean detached;
    private Object attachment;

    RunningAttempt(ProtectedMethod method, NativeCall call, Invocation invocation, MethodInvocation inner) {
        this.method = method;
        this.call = call;
        this.invocation = invocation;
        this.inner = inner;
        results = new AttemptResults(method, invocation);
        exchange = inner == null && method.storesResponses() ? invocation.exchange() : null;
    }

    /** See {@link IdempotentContext#current}. */
    public static IdempotentContext current() {
        RunningAttempt current = CURRENT.get();
        return current == null ? UNPROTECTED : current;
    }

    /** Returns whether this thread is inside a protected method. */
    static boolean isActive() {
        return CURRENT.get() != null;
    }

    /** Notes that an exception leaves a protected method, for the protected method that called it. */
    static void leaving(Throwable failure) {
        RunningAttempt caller = CURRENT.get();
        if (caller != null) {
            caller.nestedFailure = failure;
        }
    }

    /** The inner advice. An interceptor between the two may have moved the invocation to another thread. */
    static Object inside(MethodInvocation invocation) throws Throwable {
        return ((ProxyMethodInvocation) invocation).getUserAttribute(ATTRIBUTE) instanceof RunningAttempt attempt
                ? attempt.enter(invocation) : invocation.proceed();
    }

    Object run() throws Throwable {
        Object value = null;
        Throwable failure = null;
        Effects effects = method.releasesFailures() ? Effects.start() : null;
        try {
            results.watch(effects);
            if (exchange != null) {
                exchange.capture(method.maxResponseBytes());
            }
            if (inner == null) {
                invocation.target().setUserAttribute(ATTRIBUTE, this);
            }
            value = method.plan().run(this);
        } catch (Throwable t) {
            failure = t;
        } finally {
            if (effects != null) {
                effects.stop();
            }
            released.complete(null);
        }
        if (detached) {
            if (failure != null) {
                throw failure;
            }
            return withEarlyResponse(value, List.of());
        }
        try (call) {
            if (isOwnResult(failure)) {
                return withEarlyResponse(value, reportIfNotRecorded());
            }
            return method.asReturned(method.answers().deliver(call, invocation, failure));
        }
    }

    @Override
    public Object proceed() throws Throwable {
        return inner != null ? enter(inner) : invocation.target().proceed();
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
            finish(failure(t));
            throw t;
        }
        if (value != null && method.returnsFuture()) {
            return finishLater((CompletionStage<?>) value);
        }
        finish(resultToFinish(value));
        return value;
    }

    /** A record that commits with the method's transaction cannot wait for Spring to render the response. */
    @Override
    public Result success(Object value) {
        if (exchange != null && !method.returnsFuture() && !method.advice(invocation).mayChangeValue()) {
            renderedEarly = exchange.render(value);
            returned = value;
        }
        return renderedEarly != null ? results.ofResponse(renderedEarly) : results.ofValue(value);
    }

    @Override
    public Result resultOf(Object value) {
        return giveUpUnlessStarted() ? notStarted() : classify(success(value), value);
    }

    @Override
    public Result resultToFinish(Object value) {
        if (exchange == null || giveUpUnlessStarted()) {
            return resultOf(value);
        }
        returned = value;
        return NOT_RENDERED;
    }

    @Override
    public Result failure(Throwable failure) {
        return giveUpUnlessStarted() ? notStarted() : results.ofFailure(failure, failure == nestedFailure);
    }

    @Override
    public Result committedFailure(Throwable failure) {
        return results.ofCommittedFailure(failure, failure == nestedFailure);
    }

    @Override
    public Result rolledBack(Certainty certainty) {
        if (giveUpUnlessStarted()) {
            return notStarted();
        }
        return hidesLostReply() ? failure(thrown) : results.ofRollback(certainty);
    }

    @Override
    public Result review(Result result) {
        return results.review(result);
    }

    @Override
    public void finish(Result result) {
        if (result == NOT_RENDERED) {
            detach();
            exchange.whenRendered(this::finishWithResponse);
        } else if (detached) {
            try (call) {
                call.finish(review(result));
            }
        } else {
            call.finish(review(result));
        }
    }

    /** The caller's future completes after the record. Cancelling it does not stop the work or end the record. */
    @Override
    public CompletableFuture<Object> finishLater(CompletionStage<?> work) {
        CompletableFuture<Object> answered = new CompletableFuture<>();
        Cleaner.Cleanable closing = Abandoned.CLEANER.register(this, call::close);
        detach();
        work.whenComplete((value, wrapped) -> {
            Throwable failure = wrapped instanceof CompletionException && wrapped.getCause() != null
                    ? wrapped.getCause() : wrapped;
            Result result = null;
            try {
                result = failure == null ? resultToFinish(value) : failure(failure);
                if (result == NOT_RENDERED) {
                    finish(result);
                    answered.complete(value);
                    return;
                }
                call.finish(result);
                answered.complete(isOwnResult(failure) ? value : method.answers().deliver(call, invocation, failure));
            } catch (Throwable t) {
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
        return method.classifier().isRetryable(failure, failure == nestedFailure);
    }

    @Override
    public synchronized boolean giveUpUnlessStarted() {
        givenUp = !started;
        return givenUp;
    }

    @Override
    public Optional<Effects> effects() {
        return Optional.ofNullable(results.effects());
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
    public Attempt attempt() {
        return call.attempt();
    }

    @Override
    public boolean holdsLease() {
        return call.holdsLease();
    }

    @Override
    public boolean isWindowed() {
        return method.hasWindow();
    }

    private Object enter(MethodInvocation target) throws Throwable {
        if (!start()) {
            // An interceptor has answered the caller and runs the method later, so the key is claimed again.
            released.join();
            return method.run(invocation, target);
        }
        effects().filter(effects -> !effects.watchesThisThread()).ifPresent(Effects::committed);
        RunningAttempt outer = CURRENT.get();
        CURRENT.set(this);
        try {
            thrown = null;
            return method.plan().runInside(this, target);
        } catch (Throwable t) {
            thrown = t;
            throw t;
        } finally {
            CURRENT.set(outer);
        }
    }

    private synchronized boolean start() {
        started = !givenUp;
        return started;
    }

    private static Result notStarted() {
        return Result.failed(Certainty.NOT_EXECUTED, "the method was not called");
    }

    private boolean hidesLostReply() {
        return thrown != null && method.watchesEffects() && Causes.includeLostReply(thrown);
    }

    private Result classify(Result success, Object value) {
        if (hidesLostReply()) {
            return failure(thrown);
        }
        return results.classify(success, results.effects() != null
                && (thrown != null ? method.classifier().allowsRelease(thrown, thrown == nestedFailure)
                        : Envelopes.isFailure(HttpValues.bodyOf(value)) || ListenerResults.asksForRedelivery(value)));
    }

    private void finishWithResponse(Response sent) {
        try (call) {
            Result success = sent == null ? results.ofValue(returned) : results.ofResponse(sent);
            call.finish(review(classify(success, returned)));
            Answer answer = call.answer();
            if (sent == null || sent.body() == null || answer.outcome() == Outcome.FRESH && answer.recorded()) {
                return;
            }
            exchange.respondWith(answer.outcome() == Outcome.FRESH ? sent.with(notRecordedHeaders())
                    : method.answers().httpResponse(call));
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
            throw new IllegalStateException(method.plan().getClass().getName() + " did not end its call");
        }
        if (answer != null && answer.outcome() != Outcome.FRESH && !(failure instanceof Error)) {
            return false;
        }
        if (failure == null) {
            return true;
        }
        if (answer != null && failure instanceof IdempotentException own) {
            own.initHttpResponse(call.httpResponse());
        }
        throw failure;
    }

    private List<Header> reportIfNotRecorded() {
        List<Header> headers = method.kind() == MethodKind.CONTROLLER ? notRecordedHeaders() : List.of();
        headers.forEach(header -> CurrentRequest.setHeader(header.name(), header.value()));
        return headers;
    }

    private List<Header> notRecordedHeaders() {
        String status = call.answer().recorded() ? null : call.httpResponse().header("Idempotency-Status");
        return status == null ? List.of() : List.of(new Header("Idempotency-Status", status));
    }
}
