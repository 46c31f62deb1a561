// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.jni.Attempt;
import io.nebis.spring.IdempotentContext;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;

/**
 * Makes the keys of one attempt's calls, or of one call outside a protected method. A call that repeats a failed one
 * gets its key. One that repeats a successful or running call is a new call. The monitor guards the collections.
 */
final class KeySequence {
    private static final int MAX_CALLS = 100_000;
    private static final Map<IdempotentContext, KeySequence> OF_ATTEMPTS =
            Collections.synchronizedMap(new WeakHashMap<>());

    private final String root;
    /** The key of the protected method; null outside one. */
    private final String methodKey;
    /** The root is a step's key, which its resolver gets too. */
    private final boolean ofStep;
    private final Set<String> servicesWithStepKey = new HashSet<>();
    private final Map<String, Integer> bodiesByTarget = new HashMap<>();
    private final Map<String, Repeats> repeatsByContent = new HashMap<>();
    private final Map<String, Repeats> firstByService = new HashMap<>();

    /**
     * Running {@code release} hands the key to the next identical call. {@code first} says that the call is the first
     * to its service in every attempt.
     */
    record Key(String value, Runnable release, boolean first) {
        Key(String value, Runnable release) {
            this(value, release, false);
        }
    }

    /** Identical calls. A bit is set for each one that is running or has succeeded. */
    private record Repeats(String identity, BitSet taken) { }

    private KeySequence(String root, String methodKey, boolean ofStep) {
        this.ofStep = ofStep;
        this.root = root;
        this.methodKey = methodKey;
    }

    static KeySequence of(IdempotentContext context) {
        KeySequence known = OF_ATTEMPTS.get(context);
        if (known != null) {
            return known;
        }
        Attempt attempt = context.attempt();
        if (context.isStep()) {
            return OF_ATTEMPTS.computeIfAbsent(context, unused -> new KeySequence(attempt.key(), attempt.key(), true));
        }
        if (attempt == null || attempt.traceId().isEmpty()) {
            return new KeySequence(UUID.randomUUID().toString(), null, false);
        }
        // After a window the same trace id is a new request, while the called service still has its records.
        String root = context.isWindowed() ? UUID.randomUUID().toString() : Digests.of(attempt.traceId());
        return OF_ATTEMPTS.computeIfAbsent(context, unused -> new KeySequence(root, attempt.key(), false));
    }

    /** Returns whether the keys belong to a protected method. */
    boolean isDerived() {
        return methodKey != null;
    }

    /** Returns whether the protected method has this key. */
    boolean hasKey(String key) {
        return key.equals(methodKey);
    }

    Key named(Destination to, String name) {
        return new Key(Digests.of(root, to.application(), to.service(), "name", name), () -> { });
    }

    /**
     * An ordered call is identified by its position among those with its path, so a body that changes in the next
     * attempt is a mismatch instead of a second effect. Other calls have no stable position; their body counts.
     */
    synchronized Key next(Destination to, String bodyDigest, boolean ordered) {
        if (ofStep) {
            return stepKey(to);
        }
        String target = Digests.of(root, to.application(), to.service(), to.method(), to.path());
        Repeats repeats = repeatsByContent.computeIfAbsent(Digests.of(target, bodyDigest), unused -> {
            if (repeatsByContent.size() >= MAX_CALLS) {
                throw new IllegalStateException(to + " exceeds the limit of " + MAX_CALLS + " calls in one @Idempotent "
                        + "method. Name the calls with the header " + OutgoingCalls.NAME + ".");
            }
            String identity = ordered ? bodiesByTarget.merge(target, 1, Integer::sum).toString() : bodyDigest;
            return new Repeats(identity, new BitSet());
        });
        int number = repeats.taken().nextClearBit(0);
        repeats.taken().set(number);
        boolean first = ordered && number == 0
                && firstByService.computeIfAbsent(to.service(), unused -> repeats) == repeats;
        return new Key(Digests.of(target, repeats.identity(), Integer.toString(number)),
                () -> release(repeats, number), first);
    }

    /** Which of two calls got the key would depend on their order, so a second one is refused. */
    private Key stepKey(Destination to) {
        if (!servicesWithStepKey.add(to.service())) {
            throw new IllegalStateException(to + " is the second call of one step to that service. Give it its own "
                    + "step, or name it with the header " + OutgoingCalls.NAME + ".");
        }
        return new Key(root, () -> releaseStepKey(to.service()));
    }

    private synchronized void releaseStepKey(String service) {
        servicesWithStepKey.remove(service);
    }

    private synchronized void release(Repeats repeats, int number) {
        repeats.taken().clear(number);
    }
}
