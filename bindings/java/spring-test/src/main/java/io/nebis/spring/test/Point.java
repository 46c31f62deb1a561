// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.watch.effects.DeclaredEffects;

/**
 * A place at which a request can be interrupted.
 *
 * @param subject the method, statement or call, for the report
 * @param site what identifies the place in another run. It has no URL, which may contain the key.
 * @param occurrence counts the request's visits to the site, from 1
 * @param owner the innermost protected method that ran just before the point, or null
 */
record Point(Kind kind, String subject, String line, String site, int occurrence, IdempotentMethod owner) {
    enum Kind {
        START("at the start of"), RETURN("at the return of"), AFTER_METHOD("after"),
        BEFORE_SQL("before"), AFTER_SQL("after"), BEFORE_CALL("before"), AFTER_CALL("after"),
        AFTER_REDIS("after");

        private final String words;

        Kind(String words) {
            this.words = words;
        }
    }

    /** A death or a failure at a point. */
    record Fault(Point point, boolean dies) {
        @Override
        public String toString() {
            return (dies ? "die " : "fail ") + point;
        }
    }

    boolean isSameAs(Point other) {
        return site.equals(other.site) && occurrence == other.occurrence;
    }

    /** A death after a call to Redis would leave what one at the next point leaves. */
    boolean canDie() {
        return kind != Kind.AFTER_REDIS;
    }

    /** A failure at a return stands for the lost reply of a call that the test cannot see. */
    boolean canFail() {
        return kind == Kind.RETURN ? !isInDatabaseMethod() && !isBetweenSteps() : kind != Kind.AFTER_METHOD;
    }

    boolean isInDatabaseMethod() {
        return owner != null && owner.effects() == DeclaredEffects.DATABASE;
    }

    boolean isBetweenSteps() {
        return owner != null && Methods.hasSteps(owner);
    }

    @Override
    public String toString() {
        return kind.words + " " + subject + (occurrence == 1 ? "" : " #" + occurrence);
    }
}
