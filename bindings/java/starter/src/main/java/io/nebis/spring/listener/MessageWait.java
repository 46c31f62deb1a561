// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.Transactions;
import java.util.function.Predicate;

/**
 * Lets a protected method wait for its answer while a listener calls it. Another try of the whole message would repeat
 * what the listener has done before that call.
 */
public final class MessageWait {
    /** Pauses, and returns whether the container still wants the message handled. */
    static final ThreadLocal<Predicate<IdempotentException>> PAUSE = new ThreadLocal<>();

    private MessageWait() { }

    /** Returns whether to try again. A transaction must end instead, because the first attempt may need its locks. */
    public static boolean pausesAfter(IdempotentException answer) {
        Predicate<IdempotentException> pause = PAUSE.get();
        return pause != null && !Transactions.isActive() && pause.test(answer);
    }
}
