// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Transactions;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Lets one call of a protected method wait for its answer while a listener makes it. Another try of the whole message
 * would use up the broker's tries, and repeat what the listener has done before that call.
 */
public final class MessageWait {
    /** Pauses, and returns whether the container still wants the message handled. */
    public static final ScopedValue<Predicate<IdempotentException>> PAUSE = ScopedValue.newInstance();

    /** The packages of containers that set no pause. Only the stack shows that one of them makes a call. */
    private static final List<String> CONTAINERS = List.of("org.springframework.kafka.listener.",
            "org.springframework.amqp.rabbit.listener.", "org.springframework.jms.listener.",
            "org.springframework.pulsar.listener.", "org.apache.pulsar.client.impl.", "io.awspring.cloud.sqs.listener.",
            "org.springframework.data.redis.stream.", "org.apache.rocketmq.client.impl.consumer.",
            "org.apache.rocketmq.client.java.impl.consumer.");
    private static final List<String> HOLDS = List.of("outcome-unknown", "handler-failed", "unfinished", "stopped");
    /** It outlasts the lease of a process that has died, and is below Kafka's default max.poll.interval.ms. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(2);

    private final Subscriptions subscriptions;
    private final BooleanSupplier isHeld;
    private final long start = System.nanoTime();

    /**
     * {@code isHeld} finds out whether another call would still get no answer. It is null if only that call can tell.
     * {@code subscriptions} is null without the listeners' auto-configuration.
     */
    public MessageWait(Subscriptions subscriptions, BooleanSupplier isHeld) {
        this.subscriptions = subscriptions;
        this.isHeld = isHeld;
    }

    /** Returns whether to try again. A transaction must end instead, because the first attempt may need its locks. */
    public boolean pausesAfter(IdempotentException answer) {
        if (subscriptions == null) {
            return false;
        }
        noteIfHeld(answer);
        if (Transactions.isActive()) {
            return false;
        }
        if (PAUSE.isBound()) {
            return PAUSE.get().test(answer);
        }
        return subscriptions.redeliveryOf(answer) == Redelivery.WAIT && System.nanoTime() - start < MAX_WAIT.toNanos()
                && isBelowContainer() && Redelivery.pause(Redelivery.PAUSE_MILLIS, () -> !subscriptions.isClosing());
    }

    /** Lets the container watch the record in place of calling its listener again. */
    public void noteIfHeld(IdempotentException answer) {
        if (subscriptions != null && isHeld != null && HOLDS.contains(answer.getProblem())
                && subscriptions.redeliveryOf(answer) == Redelivery.HOLD) {
            subscriptions.heldCalls().add(answer, isHeld);
        }
    }

    private static boolean isBelowContainer() {
        return StackWalker.getInstance().walk(frames ->
                frames.anyMatch(frame -> CONTAINERS.stream().anyMatch(frame.getClassName()::startsWith)));
    }
}
