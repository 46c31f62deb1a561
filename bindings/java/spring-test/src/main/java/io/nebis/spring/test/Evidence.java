// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.engine.NativeEngine;
import java.util.List;
import java.util.stream.Stream;

/** Keeps a test from passing only because it saw nothing. Each check throws {@link CannotJudge}. */
final class Evidence {
    private Evidence() { }

    static void checkPlan(CrashPlan plan) {
        if (plan.counters.isEmpty()) {
            throw new CannotJudge("it has no counter. Add effect(name, counter) for each of its effects");
        }
        if (plan.beans.getBeanNamesForType(NativeEngine.class).length == 0) {
            throw new CannotJudge("Nebis is not running. Use @SpringBootTest, without nebis.idempotent.enabled=false");
        }
        if (plan.beans.containsBean("nebisWebFluxFilter")) {
            throw new CannotJudge("the application uses WebFlux. Only blocking methods and Spring MVC are supported");
        }
        if (Libraries.isInTransaction()) {
            throw new CannotJudge("the test has a transaction, whose rows the request cannot see. Remove "
                    + "@Transactional from the test");
        }
    }

    static void checkCleanRun(CrashPlan plan, Attempt attempt, Counts effects) {
        Reply reply = Reply.of(attempt);
        if (attempt.calls.isEmpty() && !attempt.unfollowed.isEmpty()) {
            throw new CannotJudge(String.join(" and ", attempt.unfollowed) + " ran on another thread, such as that of "
                    + "a listener container. Call the method directly, through its bean");
        }
        if (!reply.ran()) {
            throw new CannotJudge("no protected method ran; the clean run got \"" + reply + "\". "
                    + adviceWithoutRun(reply), causeOf(reply));
        }
        if (attempt.calls.stream().anyMatch(ProtectedCall::isOpen)) {
            throw new CannotJudge("its record was still open after the response. Only requests that end on their own "
                    + "thread are supported");
        }
        boolean expectsNoEffect = plan.counters.values().stream()
                .allMatch(counter -> counter.expected() == CrashPlan.Expected.UNCHANGED);
        if (reply.isFailure() && !expectsNoEffect) {
            throw new CannotJudge("the clean run failed; it got \"" + reply + "\" with " + effects
                    + ". Send a request that succeeds", causeOf(reply));
        }
        plan.counters.forEach((name, counter) -> {
            boolean mustChange = counter.expected() != CrashPlan.Expected.UNCHANGED;
            if (mustChange && effects.sign(name) == 0) {
                throw new CannotJudge("the counter '" + name + "' did not change in the clean run. Correct it, or "
                        + "declare it with unchanged()");
            }
            if (!mustChange && effects.sign(name) != 0) {
                throw new CannotJudge("the counter '" + name + "' changed in the clean run. If the request should "
                        + "change it, declare it with effect()");
            }
        });
    }

    static void checkRepeatable(Reply reply, Counts effects, Counts clean) {
        if (!reply.ran() || !effects.equals(clean)) {
            throw new CannotJudge("the first clean run had " + clean + ", but a later one with a new key got \"" + reply
                    + "\" with " + effects + ". Restore what each request uses up in given(), and let nothing else "
                    + "change the counters", causeOf(reply));
        }
    }

    static void checkSuccess(CrashPlan plan, Successes successes, Reply clean) {
        if (plan.isSuccess != null && !clean.isFailure() && successes.of(clean) != Successes.Meaning.SUCCESS) {
            throw new CannotJudge("success() is false for the clean run, which got \"" + clean + "\". Correct its "
                    + "condition");
        }
    }

    /** Otherwise the second key would have no effect only because its request names no order. */
    static void checkSecondKey(Reply reply, Counts effects, Counts clean) {
        if (!effects.equals(clean)) {
            throw new CannotJudge("a prepared order that was sent only with a second key got \"" + reply + "\" with "
                    + effects + ", and not " + clean + ". If the request takes its order from its key, use "
                    + "twoKeys((order, key) -> ...)", causeOf(reply));
        }
    }

    static void checkOtherWay(Reply reply, Counts effects, Counts clean) {
        if (!effects.equals(clean)) {
            throw new CannotJudge("a prepared order that was sent only by the action of twoWays() got \"" + reply
                    + "\" with " + effects + ", and not " + clean + ". That action must complete the order by itself",
                    causeOf(reply));
        }
    }

    static void checkCountersMove(Counts clean, List<Scenarios.Interruption> interruptions) {
        if (clean.nonZero().isEmpty() && interruptions.stream().flatMap(one -> Stream.of(one.atDeath(), one.effects()))
                .allMatch(counts -> counts == null || counts.nonZero().isEmpty())) {
            throw new CannotJudge("no counter changed at any point. Add a counter for an effect of the request");
        }
    }

    private static String adviceWithoutRun(Reply reply) {
        if (reply.isReplay()) {
            return "Put the test's key into the request";
        }
        return reply.isFailure() ? "Send a request that succeeds" : "Call an @Idempotent method through its bean, and "
                + "not on `this`. Call a listener's method directly, and not through its broker";
    }

    private static Throwable causeOf(Reply reply) {
        return reply.failure() != null ? reply.failure() : reply.clientFailure();
    }
}
