// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.replay;

import io.nebis.engine.Answer;
import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeRules;
import io.nebis.engine.Outcome;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentResponseProducer;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.listener.delivery.ListenerResults;
import io.nebis.spring.listener.delivery.SkippedListener;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.request.Problems;
import io.nebis.spring.request.RequestBuilder;
import io.nebis.spring.request.SecondCalls;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.steps.StepReplay;
import io.nebis.spring.value.ExceptionCodec;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.InboundRequest;
import io.nebis.spring.web.OpenRequest;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Turns the engine's answer into a value or an exception, for a call that does not return its own. */
public final class Answers {
    /** Marks a stored response for which the first caller's credentials are not known. */
    public static final Header RESOLVED = new Header("Nebis-Resolved", "true");
    private static final Log LOG = LogFactory.getLog(Answers.class);
    private static final List<Header> REPLAYED = List.of(new Header("Idempotency-Replayed", "true"));

    private final IdempotentMethod method;
    private final ReplayRules rules;
    private final SecondCalls secondCalls;
    private final MethodKind kind;
    private final ValueCodec values;
    private final boolean isJob;
    private final String committedMessage;
    /** Null unless duplicates return a value. */
    private final DuplicateValues duplicates;
    private final LongAdder replays = new LongAdder();
    private volatile AdviceChain advice;

    public Answers(IdempotentMethod method, ReplayRules rules, SecondCalls secondCalls, Collaborators shared) {
        this.method = method;
        this.rules = rules;
        this.secondCalls = secondCalls;
        committedMessage = method.policy().message("done-not-stored", "The transaction of this request has committed, "
                + "but its result is not known here. Look up the result before you send a new request.",
                "该请求的事务已经提交，但这里没有它的结果。请先查询结果，再发起新的请求。");
        kind = method.kind();
        values = method.values();
        isJob = values.isVoid() && MethodKind.isScheduled(method.method());
        duplicates = !"return".equals(method.operation().setting("duplicate-handler")) ? null
                : new DuplicateValues(values.valueClass(), kind,
                        shared.extension(method.policy(), "response-producer", IdempotentResponseProducer.class));
    }

    /** The proxy is complete only after start-up. */
    public AdviceChain advice(Invocation invocation) {
        if (advice == null) {
            advice = new AdviceChain(invocation.target(), method.targetClass());
        }
        return advice;
    }

    /** Answers and closes a blocking call that has not run. {@code needsChecks} is false if the advice has run. */
    public Object answer(NativeCall call, Invocation invocation, boolean needsChecks) throws Throwable {
        try (call) {
            if (needsChecks && lacksAdvice(call.answer(), invocation)) {
                return deliverThroughAdvice(call, invocation);
            }
            Object checked = needsChecks && kind != MethodKind.LISTENER && call.answer().outcome() == Outcome.REPLAYED
                    ? advice(invocation).check(invocation.target(), () -> method.asReturned(preview(call, invocation)))
                    : AdviceChain.PASSED;
            return checked == AdviceChain.PASSED ? method.asReturned(deliver(call, invocation, null)) : checked;
        }
    }

    /** The cause is the exception of this call's own attempt, or null. */
    public Object deliver(NativeCall call, Invocation invocation, Throwable cause) throws Throwable {
        Object value;
        try {
            value = valueOf(call, invocation, cause);
        } catch (IdempotentException refusal) {
            if (refusal.getHttpResponse() != null
                    && NativeRules.redeliveryFor(refusal.getProblem()) != NativeRules.Redelivery.FAIL) {
                invocation.request().protectStatus(refusal);
            }
            throw refusal;
        }
        if (kind == MethodKind.LISTENER) {
            SkippedListener.acknowledge(invocation.arguments());
        }
        return value;
    }

    /** Returns whether the answer is a result as the method gave it, which the application's advice may change. */
    public boolean lacksAdvice(Answer answer, Invocation invocation) {
        if (answer.outcome() != Outcome.REPLAYED || answer.notStored() || isHttp(answer.response())) {
            return false;
        }
        // Advice does not see a reply that a gRPC method gives to its observer.
        boolean returnsNothing = values.isVoid() || method.method().getReturnType() == void.class;
        if (isFailure(answer)) {
            boolean reachesCaller = kind != MethodKind.LISTENER && !method.isStep() && !method.returnsFuture();
            return reachesCaller && returnsNothing == values.isVoid()
                    && advice(invocation).isPending(answer.response(), false);
        }
        boolean isAcknowledgment =
                kind == MethodKind.LISTENER && ListenerResults.acknowledgment(values.valueClass()) != null;
        boolean isFromMethod =
                "atomic".equals(method.mode()) || answer.response().header(RESOLVED.name()) != null;
        return !returnsNothing && !isAcknowledgment && !answer.notExecuted()
                && advice(invocation).isPending(answer.response(), isFromMethod);
    }

    /** Delivers a result that {@link #lacksAdvice}. The advice cannot turn a refusal of Nebis into a value. */
    private Object deliverThroughAdvice(NativeCall call, Invocation invocation) throws Throwable {
        rules.checkIgnoredFields(call.answer().response(), invocation);
        boolean hasValue = !isFailure(call.answer());
        AtomicBoolean delivered = new AtomicBoolean();
        AtomicReference<Throwable> refusal = new AtomicReference<>();
        try {
            Object advised = advice(invocation).replay(invocation.target(), () -> {
                try {
                    Object value = method.asReturned(deliver(call, invocation, null));
                    delivered.set(true);
                    return value;
                } catch (Throwable failure) {
                    refusal.set(hasValue ? failure : null);
                    throw failure;
                }
            });
            if (refusal.get() == null) {
                return advised;
            }
        } catch (Exception failure) {
            if (refusal.get() == null) {
                throw delivered.get() ? adviceFailed(failure, invocation) : failure;
            }
        }
        throw refusal.get();
    }

    /** The advice's own exception would say that the request has failed, and the value may not be masked yet. */
    public RepeatSubmitException adviceFailed(Throwable failure, Invocation invocation) {
        LOG.warn("Operation '" + method.name() + "' cannot replay a value, because advice has thrown a "
                + failure.getClass().getName() + " after it got that value. If that advice has an effect of its own, "
                + "give it @Order(2000).");
        Optional.ofNullable(invocation.stepCall()).ifPresent(StepCall::interrupt);
        return Problems.doneNotStored(null);
    }

    private static boolean isFailure(Answer answer) {
        return answer.rejected() || ExceptionCodec.isException(answer.response());
    }

    /** Is called for each exception that leaves the method. */
    public void protectStatus(Throwable failure, Invocation invocation) {
        if (!(failure instanceof IdempotentException refusal) || refusal.getHttpResponse() == null) {
            return;
        }
        OpenRequest open = OpenRequest.of(invocation.request());
        if (open != null && open.isCauseOf(refusal)) {
            invocation.request().protectStatus(open.answer()); // a step knows less than its request
            return;
        }
        invocation.request().protectStatus(refusal);
        if (OpenRequest.mayBeOpen(refusal.getProblem())) {
            noteOpen(refusal, null, invocation);
        }
    }

    /** Is called when the exception of a method that is no step, or with null its value, goes to its caller. */
    public void noteOwnResult(Throwable failure, NativeCall call, Invocation invocation) {
        // After a commit, the call's response is the stored value, which is not meant for a client.
        if (failure instanceof IdempotentException own && call.httpResponse().status() >= 400) {
            own.initHttpResponse(call.httpResponse());
        }
        Answer answer = call.answer();
        if (OpenRequest.isLeftOpen(answer.problem())) {
            noteOpen(new IdempotentException(answer.problem(), answer.message(), answer.retryAfterMillis(),
                    call.httpResponse(), null), failure, invocation);
        }
    }

    /** A call has begun, which ends what an earlier try of it within the same request has noted. */
    public void forgetEarlierTry(Invocation invocation) {
        if (!invocation.isNested() && OpenRequest.of(invocation.request()) != null) {
            OpenRequest.forget(invocation.request(), identityOf(invocation));
        }
    }

    /** The outermost protected method decides what becomes of the calls within it. */
    private void noteOpen(IdempotentException answer, Throwable failure, Invocation invocation) {
        if (invocation.isNested() || !invocation.isBuilt()) {
            return;
        }
        new OpenRequest(answer, failure, method.successRule()::isFailureOfCaller)
                .noteIn(invocation.request(), identityOf(invocation));
        if (answer.getHttpResponse().header(OpenRequest.HEADER) != null) {
            invocation.request().setHeader(OpenRequest.HEADER, "true"); // also for the application's handlers
        }
    }

    private Object identityOf(Invocation invocation) {
        RequestBuilder.Built built = invocation.built();
        return List.of(method.name(), built.request().identity(built.keyIsContent()));
    }

    /** Returns or throws a copy of a replay's result, for the aspects that run before it is delivered. */
    public Object preview(NativeCall call, Invocation invocation) throws Throwable {
        Answer answer = call.answer();
        Response stored = answer.response();
        if (answer.notStored()) {
            throw answer.isOnlyCommitted() ? Problems.committed(committedMessage) : Problems.doneNotStored(null);
        }
        rules.checkIgnoredFields(stored, invocation);
        if (isFailure(answer)) {
            throw method.exceptions().decode(stored);
        }
        RepeatSubmitException refusal = rules.refusalOf(stored, invocation);
        if (refusal != null) {
            throw refusal;
        }
        try {
            return isHttp(stored) ? values.decodeRendered(stored) : values.decode(stored);
        } catch (IOException | RuntimeException notOfThatType) {
            return ReturnTypes.empty(values.valueClass());
        }
    }

    /** Counts the calls that have got a stored result. */
    public LongAdder replays() {
        return replays;
    }

    /** Returns the response of a controller whose own result was not recorded, because another attempt took over. */
    private Response httpResponse(NativeCall call) {
        Answer answer = call.answer();
        if (answer.isOnlyCommitted()) {
            return Problems.committed(committedMessage).getHttpResponse();
        }
        if (answer.outcome() != Outcome.REPLAYED || answer.notStored()) {
            return call.httpResponse();
        }
        return isHttp(answer.response()) ? answer.response().with(REPLAYED)
                : Problems.doneNotStored(null).getHttpResponse();
    }

    /** Tells a client that its result is not recorded, and returns the headers that say so. */
    public List<Header> reportIfNotRecorded(NativeCall call, Invocation invocation) {
        String status = !invocation.answersClient() || call.answer().recorded() ? null
                : call.httpResponse().header("Idempotency-Status");
        if (status == null) {
            return List.of();
        }
        invocation.request().setHeader("Idempotency-Status", status);
        return List.of(new Header("Idempotency-Status", status));
    }

    /** Returns what to send instead of a controller's own response, unless that was recorded. */
    public Optional<Response> inPlaceOf(Response sent, NativeCall call, boolean accepted) {
        if (!accepted) {
            return Optional.of(httpResponse(call));
        }
        return Optional.ofNullable(call.answer().recorded() ? null : call.httpResponse().header("Idempotency-Status"))
                .map(status -> sent.with(List.of(new Header("Idempotency-Status", status))));
    }

    private Object valueOf(NativeCall call, Invocation invocation, Throwable cause) throws Throwable {
        Answer answer = call.answer();
        Outcome outcome = answer.outcome();
        boolean replayed = outcome == Outcome.REPLAYED;
        boolean finished = replayed || outcome == Outcome.DUPLICATE || answer.isOnlyCommitted();
        if (invocation.stepCall() != null) {
            invocation.stepCall().answered(answer);
            if (replayed) {
                replays.add(answer.notStored() ? 0 : 1);
                return new StepReplay(method, invocation.stepCall(), answer).deliver();
            }
        }
        boolean isStoredFailure = replayed && isFailure(answer);
        if (finished && !isStoredFailure || outcome == Outcome.MISMATCH && invocation.built().keyIsHeader()) {
            secondCalls.check(invocation);
        }
        if (replayed && !answer.notStored()) {
            return replay(call, invocation);
        }
        // A listener that returns acknowledges its message, which is right only if the work is finished.
        Object acknowledgment = ListenerResults.acknowledgment(values.valueClass());
        if (kind == MethodKind.LISTENER && finished && (values.isVoid() || acknowledgment != null)) {
            return acknowledgment;
        }
        if ((finished || outcome == Outcome.IN_PROGRESS) && isScheduledRun(invocation)) {
            LOG.debug("Operation '" + method.name() + "' is skipped, because another run has its key");
            return null;
        }
        if (!finished && outcome != Outcome.IN_PROGRESS && outcome != Outcome.UNKNOWN) {
            throw new IdempotentException(answer.problem(), answer.message(), answer.retryAfterMillis(),
                    call.httpResponse(), cause);
        }
        boolean needsValue = !finished && kind == MethodKind.SERVICE;
        boolean mayReturn = finished || kind != MethodKind.LISTENER && !(needsValue && values.isVoid());
        if (answer.produced() && mayReturn) {
            return decode(answer, invocation);
        }
        // With the cause, a handler for that exception would tell the client that the request has failed.
        RepeatSubmitException duplicate = answer.isOnlyCommitted() ? Problems.committed(committedMessage)
                : new RepeatSubmitException(answer.problem(), answer.message(), answer.retryAfterMillis(),
                        call.httpResponse(), cause);
        if (duplicates == null || !mayReturn) {
            throw duplicate;
        }
        needsValue |= kind == MethodKind.CONTROLLER && !invocation.request().keepsStatus();
        return needsValue ? duplicates.failureValue(invocation, duplicate).orElseThrow(() -> duplicate)
                : duplicates.produce(invocation, duplicate);
    }

    /** Nobody waits for a job's result, unless a request or another protected method calls it. */
    private boolean isScheduledRun(Invocation invocation) {
        return isJob && !invocation.isNested() && invocation.request() == InboundRequest.NONE;
    }

    private Object replay(NativeCall call, Invocation invocation) throws Throwable {
        Answer answer = call.answer();
        Response stored = answer.response();
        rules.checkIgnoredFields(stored, invocation);
        rules.checkAcknowledged(stored);
        boolean failed = isFailure(answer);
        RepeatSubmitException late = failed ? null : rules.refusalOf(stored, invocation);
        if (late != null) {
            return Optional.ofNullable(duplicates).flatMap(made -> made.failureValue(invocation, late))
                    .orElseThrow(() -> late);
        }
        replays.increment();
        if (isHttp(stored)) {
            if (invocation.exchange() == null) {
                throw Problems.doneNotStored(null); // Java code calls the controller, and cannot use a response
            }
            invocation.exchange().respondWith(stored.with(REPLAYED));
            return ReturnTypes.empty(values.valueClass());
        }
        if (invocation.answersClient()) {
            REPLAYED.forEach(header -> invocation.request().setHeader(header.name(), header.value()));
        }
        if (!failed) {
            return decode(answer, invocation);
        }
        Throwable refusal = method.exceptions().decode(stored);
        if (refusal instanceof IdempotentException own && answer.rejected()) {
            own.initHttpResponse(call.httpResponse());
        }
        throw refusal;
    }

    private static boolean isHttp(Response stored) {
        return stored.header(ControllerExchange.STORED_AS_HTTP) != null;
    }

    private Object decode(Answer answer, Invocation invocation) {
        try {
            Object value = values.decode(answer.response());
            invocation.filled().restore(answer.response());
            return value;
        } catch (IOException | RuntimeException e) {
            // Jackson's message may quote the stored value.
            LOG.error("Operation '" + invocation.bizType() + "': a stored value cannot be read as "
                    + invocation.method().getGenericReturnType().getTypeName() + " (" + e.getClass().getSimpleName()
                    + "). Keep the type compatible with the records of the retention period. If an operator gave the "
                    + "value, correct it on the dashboard.");
            throw Problems.doneNotStored(e);
        }
    }
}
