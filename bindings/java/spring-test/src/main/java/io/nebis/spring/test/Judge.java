// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.RejectedException;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.test.CrashReport.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares a scenario with the clean run. It names a remedy only for a cause that the test has observed. */
final class Judge {
    private final CrashPlan plan;
    private final Counts clean;
    private final Attempt cleanRun;
    /** What the deaths along the clean run's path have left, in order. */
    private final List<Counts> path = new ArrayList<>();
    /** For each counter, the points just before which it changes for good. */
    private final Map<String, List<Point>> changes = new HashMap<>();

    Judge(CrashPlan plan, Counts clean, Attempt cleanRun) {
        this.plan = plan;
        this.clean = clean;
        this.cleanRun = cleanRun;
    }

    void learnFrom(List<Scenarios.Interruption> interruptions) {
        for (Scenarios.Interruption one : interruptions) {
            if (one.faults().size() == 1 && one.atDeath() != null) {
                Counts change = path.isEmpty() ? one.atDeath() : one.atDeath().minus(path.get(path.size() - 1));
                change.nonZero().forEach(name ->
                        changes.computeIfAbsent(name, unused -> new ArrayList<>()).add(one.point()));
                path.add(one.atDeath());
            }
        }
    }

    CrashReport.Row repeated(String scenario, Reply first, Client.Retries retries, Counts effects) {
        Verdict verdict = verdictOf(retries.last(), effects, false);
        String remedy = "";
        if (!first.traceIds().containsAll(retries.first().traceIds())) {
            remedy = "A repeat gets another key. Take times and random values out of the key.";
        } else if (retries.last().hasProblem("mismatch")) {
            remedy = "A repeat has other content. Send the same content, or declare the changing field as noise.";
        } else if (verdict == Verdict.DOUBLED && retries.first().isReplay() && first.traceIds().size() == 1) {
            remedy = "'" + doubled(effects).get(0) + "' also changes in a replay. Move it into the protected method.";
        }
        return row(scenario, "", retries, effects, verdict, remedy);
    }

    CrashReport.Row anotherRequest(Reply reply, Counts effects) {
        if (!sharesKey(reply)) {
            Evidence.checkRepeatable(reply, effects, clean);
        }
        return separate("another request", reply, effects, "Two different requests have one key. Make the method's "
                + "key depend on the test's key.");
    }

    CrashReport.Row anotherUser(Reply reply, Counts effects) {
        if (!sharesKey(reply) && (!reply.ran() || !effects.equals(clean))) {
            throw new CannotJudge("the request of anotherUser() got \"" + reply + "\" with " + effects + ". It must "
                    + "succeed with " + clean + "; prepare both users in given()", reply.clientFailure());
        }
        return separate("another user", reply, effects, "Two users have one key. Use scope = \"caller\", and an "
                + "IdempotentCallerResolver if Nebis does not know your login.");
    }

    CrashReport.Row refused(Client.Retries retries, Counts effects) {
        Reply last = retries.last();
        Verdict verdict = last.needsOperator() ? Verdict.STUCK : verdictOf(last, effects, false);
        boolean isKept = retries.first().isFinal() && effects.nonZero().isEmpty();
        return row("refused, then allowed", "", retries, effects, verdict,
                isKept ? "The refusal keeps its key, so the retry does not run." : "");
    }

    CrashReport.Row interrupted(Scenarios.Interruption one) {
        Verdict verdict = verdictOf(one.retries().last(), one.effects(), isRefusedOnPurpose(one));
        if (one.heldLock() != null && !plan.allowsJavaLocks) {
            verdict = Verdict.LOCKED;
        }
        String scenario = one.faults().stream().map(Point.Fault::toString).collect(Collectors.joining(", then "));
        return row(scenario, one.point().line(), one.retries(), one.effects(), verdict, remedy(verdict, one));
    }

    private Verdict verdictOf(Reply last, Counts effects, boolean isRefusedOnPurpose) {
        if (last.needsOperator()) {
            return verdictWhileHeld(effects);
        }
        if (!doubled(effects).isEmpty()) {
            return Verdict.DOUBLED;
        }
        boolean keepsFailing = last.isFailure() && !last.isReplay();
        if (missing(effects).isEmpty()) {
            // The application's own check may refuse a repeat before Nebis sees it.
            boolean isExpected = last.calls().isEmpty() || clean.nonZero().isEmpty() && !isOpen(last);
            return keepsFailing && !isExpected ? Verdict.STUCK : Verdict.OK;
        }
        if (isRefusedOnPurpose && effects.nonZero().isEmpty()) {
            return Verdict.UNDONE;
        }
        return keepsFailing ? Verdict.STUCK : Verdict.LOST;
    }

    /** A held request may stand anywhere on its path, even where a net counter is beyond its final value. */
    private Verdict verdictWhileHeld(Counts effects) {
        Predicate<String> isOffPath = name -> path.stream().allMatch(left -> effects.minus(left).sign(name) != 0);
        if (doubled(effects).stream().anyMatch(isOffPath)) {
            return Verdict.DOUBLED;
        }
        return isHalfWritten(effects) ? Verdict.STUCK : Verdict.OPERATOR;
    }

    /** An operator can settle such a request neither as done nor as not done. */
    private boolean isHalfWritten(Counts effects) {
        return cleanRun.calls.size() == 1 && cleanRun.calls.get(0).method.effects() == DeclaredEffects.DATABASE
                && !effects.nonZero().isEmpty() && !missing(effects).isEmpty();
    }

    /** After a failure, the application has chosen to end the request, and has told its client. */
    private static boolean isRefusedOnPurpose(Scenarios.Interruption one) {
        Reply last = one.retries().last();
        boolean hasSteps = last.outermost().anyMatch(call -> call.method != null && Methods.hasSteps(call.method));
        boolean isTold = last.isFailure() || one.retries().first().isFailure()
                || Reply.of(one.attempt()).outermost().anyMatch(call -> call.returnedFailure);
        return !one.faults().get(0).dies() && last.isReplay() && isTold
                && (hasSteps || last.failure() instanceof RejectedException);
    }

    private static boolean isOpen(Reply reply) {
        return Stream.of("unfinished", "stopped", "in-progress", "mismatch").anyMatch(reply::hasProblem);
    }

    private static boolean sharesKey(Reply reply) {
        return reply.outermost().anyMatch(ProtectedCall::wasAnsweredByRecord) || reply.hasProblem("mismatch")
                || reply.hasProblem("other-credential");
    }

    private List<String> doubled(Counts effects) {
        Counts excess = effects.minus(clean);
        return excess.nonZero().stream().filter(name -> excess.sign(name) != -clean.sign(name)).toList();
    }

    private List<String> missing(Counts effects) {
        Counts excess = effects.minus(clean);
        return excess.nonZero().stream().filter(name -> excess.sign(name) == -clean.sign(name))
                .filter(name -> !isOptional(name) || effects.sign(name) == -clean.sign(name)).toList();
    }

    private boolean isOptional(String name) {
        return plan.counters.get(name).expected() == CrashPlan.Expected.AT_MOST_ONCE
                || causeOf(name).filter(point -> Methods.isStepOfKind(point.owner(), "optional")).isPresent();
    }

    /** Returns the one point just before which a counter changes. Parallel steps have no order that shows it. */
    private Optional<Point> causeOf(String name) {
        List<Point> points = changes.getOrDefault(name, List.of());
        return points.size() == 1 && !cleanRun.hasParallelSteps ? Optional.of(points.get(0)) : Optional.empty();
    }

    private String remedy(Verdict verdict, Scenarios.Interruption one) {
        return switch (verdict) {
            case DOUBLED -> remedyForDouble(doubled(one.effects()).get(0), one);
            case LOST -> remedyForLoss(missing(one.effects()).get(0), one);
            case STUCK -> one.retries().last().needsOperator() ? "Only a part of the effects is done, so an operator "
                    + "can neither confirm nor repeat the request. Use one transaction, or steps. An effect outside "
                    + "the database needs effects = \"external\"." : "";
            case LOCKED -> "The dead attempt still held " + one.heldLock() + ". A real kill frees a Java lock, but "
                    + "nothing in Redis or a table. For a Java lock, add allowJavaLocks().";
            case OPERATOR -> "The outcome stays unknown until an operator or an outcomeResolver settles it.";
            case UNDONE -> "The request was refused, and nothing of it remains. The client needs a new key.";
            case OK -> "";
        };
    }

    private String remedyForDouble(String name, Scenarios.Interruption one) {
        Point cause = causeOf(name).orElse(null);
        if (cause == null || one.faults().size() > 1 || one.atDeath() == null || one.atDeath().sign(name) == 0) {
            return "";
        }
        if (cause.isBetweenSteps()) {
            return "'" + name + "' changes outside the steps of " + Methods.nameOf(cause.owner()) + ". Give it a step.";
        }
        return !cause.isInDatabaseMethod() || cause.kind() == Point.Kind.AFTER_SQL ? ""
                : "A rollback of " + Methods.nameOf(cause.owner()) + " does not undo '" + name
                        + "'. Declare effects = \"external\", or give it a step.";
    }

    private String remedyForLoss(String name, Scenarios.Interruption one) {
        if (one.atDeath() == null && one.effects().nonZero().isEmpty() && one.retries().first().isReplay()
                && !Reply.of(one.attempt()).isFailure() && one.point().isInDatabaseMethod()) {
            return "After the failure, the method returns a value that counts as a success. Let the exception out, or "
                    + "make failure-expression true for that value.";
        }
        boolean diedAfterRecord = one.faults().size() == 1 && one.atDeath() != null
                && one.point().kind() == Point.Kind.AFTER_SQL && one.retries().first().isReplay();
        return causeOf(name).filter(cause -> diedAfterRecord && cause.isInDatabaseMethod())
                .map(cause -> "'" + name + "' changes after " + Methods.nameOf(cause.owner()) + " has committed. Give "
                        + "it a step, or use optionalEffect() if it may be lost.").orElse("");
    }

    private static CrashReport.Row separate(String scenario, Reply reply, Counts effects, String remedy) {
        return row(scenario, "", new Client.Retries(reply), effects, sharesKey(reply) ? Verdict.LOST : Verdict.OK,
                remedy);
    }

    private static CrashReport.Row row(String scenario, String line, Client.Retries retries, Counts effects,
            Verdict verdict, String remedy) {
        return new CrashReport.Row(scenario, line, retries.toString(), effects.toString(), verdict,
                verdict == Verdict.OK ? "" : remedy);
    }
}
