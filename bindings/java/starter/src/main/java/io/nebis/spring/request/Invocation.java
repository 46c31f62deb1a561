// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.request;

import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeRules;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import io.nebis.spring.listener.delivery.MessageWait;
import io.nebis.spring.rpc.RpcRequest;
import io.nebis.spring.steps.Step;
import io.nebis.spring.steps.StepCall;
import io.nebis.spring.steps.StepRequest;
import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.value.FilledArguments;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.lang.reflect.Method;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.ProxyMethodInvocation;

/** One call of a protected method, before it is known whether the method runs. */
public final class Invocation implements IdempotentInvocation {
    /**
     * A request whose key is its content.
     *
     * @param series see {@link NativeOperation#noteRequest}; null if it is not asked for
     * @param unusedKey a header that the client seems to mean as its key, with a digest as the value; or null
     */
    public record Arrival(long time, Long series, Header unusedKey) { }

    private final RequestBuilder requests;
    private final IdempotentMethod owner;
    private final ProxyMethodInvocation target;
    private final InboundRequest request;
    private final ControllerExchange exchange;
    private final boolean nested;
    private final FilledArguments filled;
    private volatile boolean awaitsAdvice;
    private RequestBuilder.Built built;
    private RuntimeException buildFailure;
    private volatile Arrival arrival;
    private StepCall stepCall;
    private boolean isResumed;
    private MessageWait messageWait;
    private volatile IdempotentException refusal;

    public Invocation(RequestBuilder requests, MethodInvocation target, InboundRequest request,
                      ControllerExchange exchange, boolean nested) {
        this.requests = requests;
        owner = requests.method();
        this.target = (ProxyMethodInvocation) target;
        this.request = request;
        this.exchange = exchange;
        this.nested = nested;
        filled = owner.stored().watch(arguments(),
                exchange != null || request instanceof RpcRequest remote && remote.isAnsweredBy(owner.method()));
    }

    public static Invocation ofStep(RequestBuilder requests, Step step, MethodInvocation target, StepRequest caller) {
        Invocation invocation = new Invocation(requests, target, CurrentRequest.get(), null, true);
        invocation.stepCall = new StepCall(requests.method(), step, caller, invocation.arguments());
        return invocation;
    }

    public static Invocation ofAbandoned(RequestBuilder requests, MethodInvocation target) {
        Invocation invocation = new Invocation(requests, target, InboundRequest.NONE, null, false);
        invocation.isResumed = true;
        return invocation;
    }

    /** Returns whether it resumes an abandoned request, for which no client waits. */
    public boolean isResumed() {
        return isResumed;
    }

    public IdempotentMethod owner() {
        return owner;
    }

    public FilledArguments filled() {
        return filled;
    }

    /** Returns whether the method has been called, and the advice around it has not yet returned a value. */
    public boolean awaitsAdvice() {
        return awaitsAdvice;
    }

    public void awaitsAdvice(boolean awaits) {
        awaitsAdvice = awaits;
    }

    /** Returns null unless the method is a step. */
    public StepCall stepCall() {
        return stepCall;
    }

    /** Returns what the attempt throws in place of running the method, or null. */
    public IdempotentException refusal() {
        return refusal;
    }

    void refuse(IdempotentException reason) {
        refusal = reason;
    }

    /** A repeat may have waited until its client has gone. What it called would then fail, and leave the key held. */
    public void refuseIfExpired(NativeCall call) {
        if (!nested && request instanceof RpcRequest remote && remote.call().isCancelled()
                && call.attempt() != null && call.attempt().number() > 1) {
            refuse(new NotExecutedException("the call was cancelled before its turn came"));
        }
    }

    /** Pauses a call that has no answer yet, if its transport would otherwise repeat it. Returns whether it did. */
    public boolean waitsAfter(IdempotentException answer, Function<Invocation, MessageWait> waitOfMessage) {
        if (request instanceof RpcRequest remote && remote.isAnsweredBy(owner.method())) {
            return NativeRules.redeliveryFor(answer.getProblem()) == NativeRules.Redelivery.WAIT
                    && remote.call().pause();
        }
        if (!nested && messageWait == null) {
            messageWait = waitOfMessage.apply(this);
        }
        return !nested && messageWait.pausesAfter(answer);
    }

    public ProxyMethodInvocation target() {
        return target;
    }

    public InboundRequest request() {
        return request;
    }

    /** Returns whether the method's result is the response to a client, whose headers Nebis may then set. */
    public boolean answersClient() {
        return owner.kind() == MethodKind.CONTROLLER
                || request instanceof RpcRequest remote && remote.isAnsweredBy(owner.method());
    }

    /** Returns whether the method is a listener that has returned without the acknowledgment that it must give. */
    public boolean isUnanswered() {
        return owner.entryPoint().isUnanswered(target);
    }

    /** Returns whether another protected method makes this call. */
    public boolean isNested() {
        return nested;
    }

    /** Returns null unless the key is the content, and the method's repeats are checked. */
    public Arrival arrival() {
        return arrival;
    }

    public void arrived(Arrival noted) {
        arrival = noted;
    }

    /** Returns null unless an HTTP request calls the method directly. */
    public ControllerExchange exchange() {
        return exchange;
    }

    /** Builds the request while the caller's thread is at hand. A failure is thrown by {@link #built}. */
    public void buildNow() {
        try {
            built();
        } catch (RuntimeException e) {
            buildFailure = e;
        }
    }

    /** Returns the invocation for one subscription. */
    public Invocation copy(boolean inAttempt) {
        Invocation copy = within(request, exchange, inAttempt);
        copy.built = built;
        copy.stepCall = stepCall;
        copy.buildFailure = buildFailure;
        return copy;
    }

    /** Returns the same call with the request of a subscriber. */
    public Invocation within(InboundRequest other, ControllerExchange otherExchange, boolean inAttempt) {
        return new Invocation(requests, target, other, otherExchange, nested || inAttempt);
    }

    public boolean isBuilt() {
        return built != null;
    }

    /** The first call must be on the caller's thread. */
    public RequestBuilder.Built built() {
        if (buildFailure != null) {
            throw buildFailure;
        }
        if (built == null) {
            built = requests.build(this);
        }
        return built;
    }

    @Override
    public String bizType() {
        return owner.name();
    }

    @Override
    public Method method() {
        return owner.method();
    }

    @Override
    public Object[] arguments() {
        return SuspendFunctions.withoutContinuation(owner.method(), target.getArguments());
    }

    @Override
    public String header(String name) {
        return requests.header(arguments(), name);
    }
}
