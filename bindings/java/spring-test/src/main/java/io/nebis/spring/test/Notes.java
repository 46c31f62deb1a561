// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.watch.effects.DeclaredEffects;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** What a test could not see or try. */
final class Notes {
    private final Set<String> lines = new LinkedHashSet<>();

    void notTried(String what) {
        lines.add("Not tried: " + what + ".");
    }

    Set<String> lines() {
        return lines;
    }

    void describe(CrashPlan plan, Attempt clean, Successes successes, List<Scenarios.Interruption> interruptions) {
        boolean isShared = clean.calls.stream().filter(call -> call.isOutermost && call.method != null)
                .allMatch(call -> "public".equals(call.method.operation().setting("scope")));
        if (plan.anotherUser == null && !isShared) {
            notTried("the same key from another user; add anotherUser()");
        }
        if (plan.secondKey == null) {
            notTried("two keys for one order, as from two tabs or two events; add twoKeys() "
                    + "if they must have one effect");
        }
        if (plan.otherWay == null) {
            notTried("a second way of completing the order, such as a return page beside a webhook; add twoWays()");
        }
        clean.opaqueCalls.stream().sorted().forEach(name -> notTried("retries inside " + name + ", because the test "
                + "injects its faults outside that call. A client that repeats a call after a timeout must send the "
                + "same key each time"));
        if (plan.afterDeath == null && clean.calls.stream().anyMatch(call -> call.method != null
                && call.method.isStepInTransaction())) {
            notTried("a price or a stock that changes between a charge and its retry; change it in onDeath()");
        }
        if (plan.beginRefusal == null) {
            notTried("a refusal that later ends, such as an empty wallet; add refusal()");
        }
        clean.unfollowed.forEach(name -> notTried(name + ", which ran on another thread"));
        clean.calls.stream().filter(call -> call.ran).forEach(call -> describe(call.method, clean.points()));
        for (Scenarios.Interruption one : interruptions) {
            Reply reply = Reply.of(one.attempt());
            if (one.heldLock() != null && plan.allowsJavaLocks) {
                lines.add("Weaker evidence: dead attempts ran finally blocks to release " + one.heldLock() + ".");
            }
            Successes.Meaning meaning = successes.of(reply);
            boolean isUnclear = meaning == Successes.Meaning.UNKNOWN || meaning == Successes.Meaning.DIFFERENT;
            if (!one.attempt().isDead() && reply.failure() != null && isUnclear) {
                lines.add("Assumed: the client retries although an exception reaches it as a normal response. A broker "
                        + "or a webhook's sender would not. Say what a success looks like with success().");
            }
            Reply last = one.retries().last();
            if (last.calls().isEmpty() && successes.of(last) == Successes.Meaning.UNKNOWN) {
                lines.add("Assumed: a retry that never reaches its record gets a success. Say what a success looks "
                        + "like with success().");
            }
        }
    }

    /** Nothing is doubled under this key, but a client that believes the answer sends the request with a new one. */
    void warnOfFalseFailures(Judge judge, List<Scenarios.Interruption> interruptions) {
        interruptions.stream().filter(one -> judge.isFalseFailure(one.retries().last(), one.effects()))
                .findFirst().ifPresent(one -> lines.add("Warning: after \"" + one.faults().get(0) + "\" at "
                        + one.point().line() + ", every effect is done, but a failure is replayed. The client may try "
                        + "a new key."));
    }

    private void describe(IdempotentMethod method, List<Point> points) {
        Set<Point.Kind> seen = points.stream().filter(point -> point.owner() == method).map(Point::kind)
                .collect(Collectors.toSet());
        boolean hasOutsideEffect = method.effects() == DeclaredEffects.EXTERNAL && !Methods.hasSteps(method)
                && !Methods.isStepOfKind(method, "lookup");
        if (hasOutsideEffect && !seen.contains(Point.Kind.BEFORE_CALL)) {
            lines.add("Not seen: the outside call of " + Methods.nameOf(method) + "; name its client in "
                    + "@AutoConfigureCrashTest(calls).");
        }
        if (method.effects() == DeclaredEffects.DATABASE && !seen.contains(Point.Kind.BEFORE_SQL)) {
            lines.add("Not seen: any write of " + Methods.nameOf(method) + ".");
        }
        if (!method.annotation().window().isEmpty()) {
            notTried("a retry after the window of " + Methods.nameOf(method) + ", which runs again");
        }
    }
}
