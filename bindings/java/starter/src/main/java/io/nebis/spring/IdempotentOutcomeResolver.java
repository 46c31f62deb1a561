// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.jni.Certainty;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A bean that finds out what became of an attempt whose outcome is unknown, when a retry, recovery or an operator asks.
 * Name it in {@link Idempotent#outcomeResolver} or in the setting {@code outcome-resolver}.
 *
 * <p>It runs on threads of Nebis, without the caller's transaction, login or other thread-local state, and may block.
 * If it throws or exceeds the question's timeout, the outcome stays unknown.
 *
 * <p>It is also asked if an "external" controller has returned a status of 500 or more, which would otherwise be
 * replayed. An operator cannot ask about a key that is stored only as a digest.
 */
@FunctionalInterface
public interface IdempotentOutcomeResolver {
    /** Looks the effect up where it would have happened. */
    Finding resolve(Question question) throws Exception;

    /**
     * An attempt whose outcome is unknown.
     *
     * @param key the idempotency key, as in {@link IdempotentContext#attempt}; never log it
     * @param principal the user to whom the key belongs, or null
     * @param tenant the tenant to which it belongs, followed by a line "name=value" for each tenant header; or null
     * @param arguments those of the retry that asks; empty if recovery or an operator asks
     * @param providerKey what {@link IdempotentContext#providerKey} gave that attempt
     */
    record Question(String bizType, String key, @Nullable String principal, @Nullable String tenant,
                    List<@Nullable Object> arguments, Duration timeout, String providerKey) {
        /** Creates a question whose key is also the provider's, as in a step. */
        public Question(String bizType, String key, @Nullable String principal, @Nullable String tenant,
                        List<@Nullable Object> arguments, Duration timeout) {
            this(bizType, key, principal, tenant, arguments, timeout, key);
        }

        @Override
        public String toString() {
            return "Question[bizType=" + bizType + "]";
        }
    }

    /** What a resolver has found. Create it with one of the static methods. */
    record Finding(Certainty certainty, @Nullable Object value, boolean rowsRepaired) {
        /** Creates a finding that says nothing about the method's rows. */
        public Finding(Certainty certainty, @Nullable Object value) {
            this(certainty, value, false);
        }

        /**
         * Confirms that the application's rows show the effect, because you have found or written them. Without it, a
         * method whose own transaction may have rolled back is not settled as happened.
         */
        public Finding withRowsRepaired() {
            return new Finding(certainty, value, true);
        }

        /**
         * The effect happened. Duplicates get this value, which is the method's own without a future or Mono around it.
         * With null, duplicates of a method that has a value learn only that the request is done.
         */
        public static Finding happened(@Nullable Object value) {
            return new Finding(Certainty.DONE, value);
        }

        /** The effect did not happen and cannot happen later, so the method may run again. */
        public static Finding didNotHappen() {
            return new Finding(Certainty.NOT_EXECUTED, null);
        }

        /** The request was refused for good. Duplicates get this exception. */
        public static Finding refused(Exception refusal) {
            return new Finding(Certainty.REJECTED, Objects.requireNonNull(refusal, "refusal"));
        }

        /** It is not known yet. A later retry asks again. */
        public static Finding unknown() {
            return new Finding(Certainty.UNKNOWN, null);
        }
    }
}
