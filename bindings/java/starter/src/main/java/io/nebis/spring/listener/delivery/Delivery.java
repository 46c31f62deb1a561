// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.engine.BrokerMessage;
import io.nebis.engine.NativeDelivery;
import io.nebis.engine.NativeDelivery.Action;
import io.nebis.engine.NativeDelivery.Decision;
import io.nebis.engine.NativeDelivery.Handling;
import io.nebis.engine.NativeRules;
import io.nebis.engine.Request;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.support.LoggedFailure;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.Lock;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** One try of the message that this thread handles. It carries out the engine's decisions around the protected call. */
public abstract class Delivery {
    public static final ThreadLocal<Delivery> CURRENT = new ThreadLocal<>();

    private static final Log LOG = LogFactory.getLog(Delivery.class);

    /** The protected call of a listener. */
    public interface Call {
        /** Returns the request, or throws if the arguments make none. */
        Request request();

        /** Claims the key and runs the method, or answers. */
        Object proceed() throws Throwable;

        /** Returns whether the key was claimed. */
        boolean ran();

        /** Returns whether the exception is a time-out, a lost connection or another sign of an outage. */
        boolean isTemporary(Throwable failure);

        /** Acknowledges the message in place of the method, and returns an empty value. */
        Object skip();
    }

    private final Subscription subscription;
    private final boolean resent;
    private final Map<Object, Object> notes = new HashMap<>(0);
    private KeptMessage kept;

    /** {@code resent} says that the message is a parked copy. */
    public Delivery(Subscription subscription, boolean resent) {
        this.subscription = subscription;
        this.resent = resent;
    }

    /** Returns null unless a container is calling this method on this thread. */
    public static Delivery to(ListenerMethod method) {
        Delivery current = CURRENT.get();
        return current != null && current.subscription.consumer(method) != null ? current : null;
    }

    /** Returns a map that lasts as long as this thread's try of a message, or null if it has none. */
    public static Map<Object, Object> currentNotes() {
        Delivery current = CURRENT.get();
        return current == null ? null : current.notes;
    }

    /** Returns the message as the engine gets it. */
    public final BrokerMessage message(ListenerMethod method) {
        return describe(method).origin(subscription.origin()).flag(BrokerMessage.ID_IS_KEY, method.keyedById())
                .flag(BrokerMessage.ANY_ADDRESS, method.shared());
    }

    /** Makes the call if the message may run now, and retries or parks the message if that is the decision. */
    public final Object handle(ListenerMethod method, Call call) throws Throwable {
        Lock turn = subscription.turn(resent);
        turn.lock();
        try {
            if (subscription.isStopping()) {
                throw keep(Action.RETRY, 0);
            }
            return admit(method, call);
        } finally {
            turn.unlock();
        }
    }

    protected abstract BrokerMessage describe(ListenerMethod method);

    /** Returns when the broker has confirmed the copy. */
    protected abstract void park(List<Header> added) throws Exception;

    /** Returns whether the method has told the container, or the broker, what to do with its failed message. */
    protected boolean isSettledBy(Throwable failure) {
        return false;
    }

    /** Returns whether the listener must acknowledge the message on its channel. */
    protected boolean needsAnswerOnChannel() {
        return false;
    }

    /** The listener has moved its consumer to this offset of a partition such as "orders-0". */
    public void sought(String partition, long offset) { }

    /** Returns whether such a move will deliver the message again. */
    protected boolean isRewound() {
        return false;
    }

    /** Returns whether the exception is how applications refuse a message of this broker. */
    protected boolean isRefusal(Throwable failure) {
        return false;
    }

    /** Returns whether the broker sets a failed message aside, so that only an outage is a reason to pause. */
    protected boolean isRetriedByBroker() {
        return false;
    }

    /** Ends the call for a message that is parked. */
    protected Object afterParking(Call call) {
        throw keep(Action.ACKNOWLEDGE, 0);
    }

    public KeptMessage keep(Action action, long delayMillis) {
        kept = new KeptMessage(action, delayMillis);
        return kept;
    }

    /** Null unless the call ended with this exception, even if other code has caught it since. */
    public final KeptMessage kept() {
        return kept;
    }

    public final boolean isResent() {
        return resent;
    }

    private Object admit(ListenerMethod method, Call call) throws Throwable {
        Throwable failure = null;
        Request request;
        try {
            request = call.request();
        } catch (IdempotentException unreadable) {
            failure = unreadable;
            request = new Request().message(describe(method));
        }
        try (NativeDelivery decisions = subscription.consumer(method).admit(request)) {
            if (decisions.decision().action() != Action.RUN) {
                return carryOut(decisions, call, null);
            }
            if (failure != null) {
                decisions.report(Handling.UNREADABLE, null, failure.getMessage());
                return carryOut(decisions, call, failure);
            }
            return run(method, decisions, call);
        }
    }

    private Object run(ListenerMethod method, NativeDelivery decisions, Call call) throws Throwable {
        Object value;
        try {
            value = call.proceed();
            if (resent && value instanceof CompletionStage<?> work) {
                work.toCompletableFuture().join();
            }
        } catch (Exception failure) {
            String problem = failure instanceof IdempotentException own ? own.getProblem() : null;
            decisions.report(handlingOf(failure, problem, call), problem, failure.toString());
            if (call.ran() && !resent && (failure instanceof Nack || isSettledBy(failure))) {
                throw failure;
            }
            if (call.ran() && decisions.decision().action() != Action.PASS_ON) {
                LOG.warn("The listener of " + subscription + " failed, and Nebis keeps the message",
                        LoggedFailure.of(failure, method.operation()));
            }
            return carryOut(decisions, call, failure);
        }
        decisions.report(call.ran() ? Handling.HANDLED : Handling.HANDLED_BEFORE, null, null);
        return decisions.decision().action() == Action.ACKNOWLEDGE ? value : carryOut(decisions, call, null);
    }

    private Handling handlingOf(Exception failure, String problem, Call call) {
        if (problem != null && !(failure instanceof RejectedException)
                && (!call.ran() || NativeRules.redeliveryFor(problem) == NativeRules.Redelivery.WAIT)) {
            return Handling.NOT_HANDLED;
        }
        boolean isAboutMessage = isRefusal(failure) || failure instanceof Nack nack && !nack.requeues()
                || subscription.hasOwnErrorHandling() && failure instanceof RejectedException
                || isRetriedByBroker() && !call.isTemporary(failure);
        return !call.ran() || isAboutMessage ? Handling.HANDLER_REFUSED : Handling.HANDLER_FAILED;
    }

    private Object carryOut(NativeDelivery decisions, Call call, Throwable failure) throws Throwable {
        Decision decision = decisions.decision();
        if (decision.action() == Action.PASS_ON) {
            throw failure;
        }
        // What the method has sent must be rolled back, so only the next delivery may be parked.
        if (call.ran() && subscription.isTransactional()) {
            throw keep(Action.REQUEUE, decision.delayMillis());
        }
        if (decision.action() != Action.PARK) {
            throw keep(decision.action(), decision.delayMillis());
        }
        try {
            park(decision.headers());
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            subscription.reportBrokerError("park a message in", e);
            throw keep(Action.RETRY, Redelivery.PAUSE_MILLIS);
        }
        decisions.confirmParked();
        return afterParking(call);
    }
}
