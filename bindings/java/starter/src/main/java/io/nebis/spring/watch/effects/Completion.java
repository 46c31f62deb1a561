// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.support.RetryRounds;

/**
 * Follows the transaction that an attempt's {@code commitsIn} names. Advice on the named method says when Spring is
 * about to commit it, and the next commit of a connection with the attempt's writes is then that one.
 */
public final class Completion {
    /** One for each method with {@code commitsIn}. */
    public interface Declaration {
        /** A write has followed the named transaction. */
        void overrun();

        /** The named transaction commits without its own mark. */
        void unmarked();
    }

    private final Declaration declaration;
    private volatile boolean isNext;
    /** Null until the named method is called. */
    private volatile RetryRounds lastCall;
    private volatile Progress progress = Progress.INCOMPLETE;

    /** Creates the state of one attempt. */
    public Completion(Declaration declaration) {
        this.declaration = declaration;
    }

    /**
     * The named method starts. Returns the state of the attempt on this thread, or of a caller of it, that has the
     * declaration; or null. Throws if retry advice repeats the method although it may have committed.
     */
    public static Completion enter(Declaration declaration) {
        for (Effects effects = Effects.current(); effects != null; effects = effects.outer()) {
            Completion found = effects.completion();
            if (found != null && found.declaration == declaration) {
                found.checkRetry(effects);
                return found;
            }
        }
        return null;
    }

    private void checkRetry(Effects effects) {
        RetryRounds earlier = lastCall;
        lastCall = RetryRounds.current();
        if (earlier == null || !lastCall.follow(earlier)) {
            return;
        }
        effects.resolveCommits();
        if (progress != Progress.INCOMPLETE || effects.writes() == Writes.IN_DOUBT) {
            throw new IdempotentException("the transaction that commitsIn names has committed, or may have, so retry "
                    + "advice must not run it again");
        }
    }

    /** Says whether the next commit on this thread is that of the named transaction. */
    public void expectCommit(boolean expected) {
        isNext = expected;
    }

    Progress progress() {
        return progress;
    }

    /** Returns whether the commit that starts now completes the request. A global transaction could still undo it. */
    boolean takeCommit(boolean hasWrites) {
        boolean isNamed = isNext && hasWrites && progress == Progress.INCOMPLETE;
        isNext = false;
        if (isNamed && !GlobalWrites.allowMarks()) {
            declaration.unmarked();
            return false;
        }
        return isNamed;
    }

    void lacksMark() {
        declaration.unmarked();
    }

    void committed(boolean lostReply) {
        if (progress == Progress.INCOMPLETE) {
            progress = lostReply ? Progress.COMPLETE_WITH_LOST_REPLY : Progress.COMPLETE;
        }
    }

    void beforeWrite() {
        if (progress == Progress.COMPLETE) {
            progress = Progress.OVERRUN;
            declaration.overrun();
        }
    }
}
