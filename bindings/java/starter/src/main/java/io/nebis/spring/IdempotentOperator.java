// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bean that lists and settles the requests of this application's protected methods, for a scheduled job or an admin
 * page. It follows the rules of {@code nebis records}, and writes the same audit log. It checks no login.
 *
 * <p>Its methods block, and take no part in the caller's transaction. They throw {@link IllegalArgumentException} if
 * the action is refused, and then nothing has changed. They throw {@link IdempotentException} if the store is
 * unavailable; find the request again to learn whether an action was applied. With Nebis disabled, nothing is found.
 */
public interface IdempotentOperator {
    /**
     * Lists the requests and steps whose outcome is unknown, the oldest first.
     *
     * @param cursor null, or {@link Page#next} of the page before
     */
    Page held(@Nullable String cursor);

    /** Lists the requests with steps that have stopped without a result, like {@link #held}. */
    Page unfinished(@Nullable String cursor);

    /**
     * Finds a request by its operation and key. Keys belong to callers, so there is one entry for each caller. Before
     * it returns an empty list, it reads all records of the operation.
     */
    List<Entry> find(String bizType, String key);

    /**
     * Sets the outcome of a held or unfinished request, unless it has changed since it was read.
     *
     * @param finding a value must fit the method's return type. If the entry {@link Entry#rowsMissing}, a success needs
     *     {@link Finding#withRowsRepaired}.
     * @param actor the user or job that decides, for the audit log
     */
    Result settle(Entry entry, Finding finding, String actor, String reason);

    /** Asks the operation's resolver, or for an unfinished request its callback for abandoned requests. */
    Result ask(Entry entry, String actor, String reason);

    /**
     * A request or a step as it was read.
     *
     * @param id as on the dashboard, and as {@code key_hash} in the log
     * @param key the idempotency key, or null if only its digest is stored. Other callers may use the same one.
     * @param fields the business fields
     * @param cause why the outcome is or was unknown, or null
     * @param providerKey what {@link IdempotentContext#providerKey} gave its attempt; null unless it is open
     * @param rowsMissing the method's own transaction has rolled back, or may have
     * @param requestKey for a step, the key of its request; otherwise null
     */
    record Entry(String id, long version, String bizType, State state, @Nullable String key,
                 @Nullable String principal, @Nullable String tenant, Map<String, String> fields, Instant created,
                 @Nullable String cause, @Nullable String providerKey, boolean rowsMissing,
                 @Nullable String requestKey) {
        /** Creates an entry without a provider's key, whose rows are not in doubt. */
        public Entry(String id, long version, String bizType, State state, @Nullable String key,
                     @Nullable String principal, @Nullable String tenant, Map<String, String> fields, Instant created,
                     @Nullable String cause) {
            this(id, version, bizType, state, key, principal, tenant, fields, created, cause, null, false, null);
        }

        @Override
        public String toString() {
            return "Entry[id=" + id + ", bizType=" + bizType + ", state=" + state + "]";
        }
    }

    /**
     * A part of a list. It may be empty although more follow.
     *
     * @param next the cursor of the next page, or null at the end
     */
    record Page(List<Entry> entries, @Nullable String next) { }

    /** What a retry would find. */
    enum State {
        /** An attempt has its key. */
        RUNNING,
        /** Its outcome is unknown. */
        HELD,
        /** It has steps, and has stopped without a result. */
        UNFINISHED,
        /** It has had its effect. */
        DONE,
        /** It was refused for good. */
        REFUSED,
        /** It had no effect, so a retry runs. */
        FREE
    }

    /** How an action has ended. */
    enum Result {
        /** The request is settled. */
        DONE,
        /** The request has changed since it was read, perhaps by an earlier call of yours, or is not held. */
        STALE,
        /** The resolver does not know the outcome. */
        UNDECIDED,
        /** No instance with the resolver has answered yet. One may still do so within a minute. */
        QUEUED
    }
}
