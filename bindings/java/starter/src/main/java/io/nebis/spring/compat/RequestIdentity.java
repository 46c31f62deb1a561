// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.compat;

import io.nebis.jni.Behaviour;
import java.util.Set;

/**
 * What makes two calls the same request.
 *
 * @param writesOldFormats instances of release 0.2.0 still share the records, so no key or hash may change
 * @param isSchemePinned those of release 0.7.0 or earlier do, so a protobuf message in a key counts by its bytes
 */
public record RequestIdentity(Set<Behaviour> behaviours, boolean writesOldFormats, boolean isSchemePinned) {
    /** Returns whether every controller is hashed by what the client sent, in place of its arguments. */
    public boolean hashesSentContent() {
        return usesNewFormat(Behaviour.HASHES_SENT_CONTENT);
    }

    /** Returns whether this controller is. Release 0.2.0 refused Mono methods, so they have no older records. */
    public boolean hashesSentContent(boolean returnsMono, boolean argumentsMissContent) {
        return returnsMono || hashesSentContent() || correctsHashes() && argumentsMissContent;
    }

    /** Returns whether keys and hashes get the corrections that apply with any defaults. */
    public boolean correctsHashes() {
        return !writesOldFormats;
    }

    public boolean usesMessageIds() {
        return usesNewFormat(Behaviour.KEYS_LISTENERS_BY_MESSAGE_ID);
    }

    /** Returns whether each anonymous visitor has its own window. */
    public boolean separatesVisitors() {
        return usesNewFormat(Behaviour.USES_DECLARED_REPEAT_RULES);
    }

    /** Release 0.2.0 ran a business key once for all the users that it did not recognize. */
    public boolean keepsDeclaredCaller(boolean hasBusinessKey, boolean returnsMono) {
        boolean sharesKey = hasBusinessKey && !behaviours.contains(Behaviour.SCOPES_BUSINESS_KEYS);
        return !returnsMono && (writesOldFormats || sharesKey);
    }

    /** Returns whether the tenants in the headers of a remote procedure call have their own keys. */
    public boolean separatesRpcAccounts() {
        return usesNewFormat(Behaviour.SEPARATES_RPC_ACCOUNTS);
    }

    public boolean requiresNamedUser() {
        return behaviours.contains(Behaviour.REQUIRES_NAMED_USER);
    }

    private boolean usesNewFormat(Behaviour behaviour) {
        return behaviours.contains(behaviour) && !writesOldFormats;
    }
}
