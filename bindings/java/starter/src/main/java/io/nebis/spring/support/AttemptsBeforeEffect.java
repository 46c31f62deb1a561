// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The running attempts that have not marked the start of their effect. A mark on a thread without an attempt may be
 * meant for any attempt of that thread's request, so it counts for those. Without a request, it counts for all.
 */
public final class AttemptsBeforeEffect {
    private static final Log LOG = LogFactory.getLog(AttemptsBeforeEffect.class);
    private static final Set<Attempt> ALL = Collections.newSetFromMap(new WeakHashMap<>());
    private static final AtomicBoolean WARNED = new AtomicBoolean();

    /** One of them. */
    public interface Attempt {
        /** Returns false if this thread works for another request. */
        boolean mayOwnThisThread();

        /** Its effect may have started. It does not throw, because the effect may be another's. */
        void suspectStart();
    }

    private AttemptsBeforeEffect() { }

    public static synchronized void add(Attempt attempt) {
        ALL.add(attempt);
    }

    public static synchronized void remove(Attempt attempt) {
        ALL.remove(attempt);
    }

    public static void markAll() {
        List<Attempt> all = copy().stream().filter(Attempt::mayOwnThisThread).toList();
        if (!all.isEmpty() && !WARNED.getAndSet(true)) {
            LOG.warn("markEffectStart() was called on a thread that runs no protected method. It therefore counts for "
                    + "every running method with marksEffectStart, unless the thread has another request. Their "
                    + "failure then holds their keys. Call it before you pass the work to another thread.");
        }
        all.forEach(Attempt::suspectStart);
    }

    private static synchronized List<Attempt> copy() {
        return List.copyOf(ALL);
    }
}
