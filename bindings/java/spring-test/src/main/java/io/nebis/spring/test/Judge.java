// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.RejectedException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.test.CrashReport.Verdict;
import io.nebis.spring.watch.effects.DeclaredEffects;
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
    static final String TWO_KEYS_REMEDY = "Each key has its own record. Make the order's id the key, or change the "
            + "order's state with a conditional UPDATE before the effect.";
    static final String KEEP_STATE = " Keep that state after an error, unless the effect is undone.";
    static final String NEW_KEY_REMEDY = "The client is refused although an effect stands, so it takes a new key. "
            + "Answer with 503 or 409, or undo the effect first.";
    static final String TWO_WAYS_REMEDY = "Each method has its own records. Let both ways call one protected method "
            + "whose key is the order's id, or change the order's state with a conditional UPDATE before the effect.";

    private final CrashPlan plan;
    private final Counts clean;
    private final Attempt cleanRun;
    private final Successes successes;
    /** What the deaths along the clean run's path have left, in order. */
    private final List<Counts> path = new ArrayList<>();
    /** For each counter, the points just before which it changes for good. */
    private final Map<String, List<Point>> changes = new HashMap<>();

    Judge(CrashPlan plan, Counts clean, Attempt cleanRun, Successes successes) {
        this.successes = successes;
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
        } else if (verdict == Verdict.STUCK) {
            remedy = remedyForStuck(retries.last(), effects);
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

    CrashReport.Row twoRequests(String scenario, Reply second, Counts effects, String remedy) {
        Verdict verdict =
                !doubled(effects).isEmpty() ? Verdict.DOUBLED : lacksEffect(effects) ? Verdict.LOST : Verdict.OK;
        return row(scenario, "", new Client.Retries(second), effects, verdict,
                verdict == Verdict.DOUBLED ? remedy : "");
    }

    /** The first request may still be open, so only a doubled effect counts. */
    CrashReport.Row afterError(Scenarios.Interruption one, String what, Reply second, Counts effects, String remedy) {
        return row(one.faults().get(0) + ", then " + what, one.point().line(), new Client.Retries(second), effects,
                isDoubledWhileOpen(effects) ? Verdict.DOUBLED : Verdict.OK, remedy);
    }

    /** Returns a row if any run has written after the transaction that its method declares as the last. */
    Optional<CrashReport.Row> writeAfterCompletion(List<Scenarios.Interruption> interruptions) {
        return Stream.concat(Stream.of(cleanRun), interruptions.stream().map(Scenarios.Interruption::attempt))
                .flatMap(attempt -> attempt.calls.stream()).filter(ProtectedCall::wroteAfterCompletion).findFirst()
                .map(call -> new CrashReport.Row("write after commitsIn", "", "", "", Verdict.LOST,
                        Methods.nameOf(call.method) + " writes after the commit of "
                        + call.method.annotation().commitsIn() + ". Move that write into the transaction, or wrap it "
                        + "in withoutEffect() if it may be lost."));
    }

    /** The callback for abandoned requests finishes those of a sender that never returns. */
    boolean endsRetries(Reply reply) {
        return successes.of(reply) == Successes.Meaning.SUCCESS && cleanRun.calls.stream()
                .allMatch(call -> call.method == null || call.method.annotation().onAbandoned().isEmpty());
    }

    private boolean lacksEffect(Counts effects) {
        return !missing(effects).isEmpty();
    }

    /** A client that believes the failure sends its request again, with a new key. */
    boolean isFalseFailure(Reply last, Counts effects) {
        return last.replaysOwnFailure() && successes.of(last) != Successes.Meaning.SUCCESS
                && !Reply.of(cleanRun).isFailure() && !effects.nonZero().isEmpty() && !lacksEffect(effects);
    }

    CrashReport.Row refused(Client.Retries retries, Counts effects) {
        Reply last = retries.last();
        Verdict verdict = last.needsOperator() ? Verdict.STUCK : verdictOf(last, effects, false);
        boolean isKept = retries.first().isFinal() && !hasEffect(effects);
        return row("refused, then allowed", "", retries, effects, verdict,
                isKept ? "The refusal keeps its key, so the retry does not run." : "");
    }

    CrashReport.Row interrupted(Scenarios.Interruption one) {
        Verdict verdict = verdictOf(one.retries().last(), one.effects(), isRefusedOnPurpose(one));
        String scenario = one.faults().stream().map(Point.Fault::toString).collect(Collectors.joining(", then "));
        Scenarios.Success success = one.firstSuccess();
        if (one.heldLock() != null && !plan.allowsJavaLocks) {
            verdict = Verdict.LOCKED;
        } else if (verdict != Verdict.DOUBLED && success != null && lacksEffect(success.effects())) {
            return new CrashReport.Row(scenario, one.point().line(), "none after " + success.reply(),
                    success.effects().toString(), Verdict.LOST, remedyForFalseSuccess(success, one));
        } else if (verdict == Verdict.OPERATOR && isHeldByConflict(one)) {
            return row(scenario, one.point().line(), one.retries(), one.effects(), Verdict.STUCK, "A lock conflict "
                    + "leaves the request half done, because it has committed before. Use one transaction or steps, "
                    + "or wrap an earlier write that is only a log in withoutEffect().");
        }
        return row(scenario, one.point().line(), one.retries(), one.effects(), verdict, remedy(verdict, one));
    }

    /** Such a failure is part of an ordinary day, unlike a death. */
    private boolean isHeldByConflict(Scenarios.Interruption one) {
        return isOneDatabaseMethod() && lacksEffect(one.effects()) && one.faults().stream()
                .allMatch(fault -> !fault.dies() && fault.point().kind() == Point.Kind.BEFORE_SQL);
    }

    private boolean isOneDatabaseMethod() {
        return cleanRun.calls.size() == 1 && cleanRun.calls.get(0).method.effects() == DeclaredEffects.DATABASE;
    }

    private Verdict verdictOf(Reply last, Counts effects, boolean isRefusedOnPurpose) {
        if (last.needsOperator()) {
            return verdictWhileHeld(effects);
        }
        if (!doubled(effects).isEmpty()) {
            return Verdict.DOUBLED;
        }
        boolean keepsFailing = last.isFailure() && !last.isReplay();
        if (!lacksEffect(effects)) {
            boolean isExpected = last.calls().isEmpty() || clean.nonZero().isEmpty() && !isOpen(last);
            boolean misleads = isFalseFailure(last, effects) || missesRecord(last);
            return keepsFailing && !isExpected || misleads ? Verdict.STUCK : Verdict.OK;
        }
        if (isRefusedOnPurpose && !hasEffect(effects)) {
            return Verdict.UNDONE;
        }
        return keepsFailing ? Verdict.STUCK : Verdict.LOST;
    }

    /** The application's own check may answer a repeat before Nebis sees it, but only with a success. */
    private boolean missesRecord(Reply last) {
        Successes.Meaning meaning = successes.of(last);
        return last.calls().isEmpty() && !Reply.of(cleanRun).isFailure()
                && (meaning == Successes.Meaning.FAILURE || meaning == Successes.Meaning.DIFFERENT);
    }

    private Verdict verdictWhileHeld(Counts effects) {
        if (isDoubledWhileOpen(effects)) {
            return Verdict.DOUBLED;
        }
        return isHalfWritten(effects) ? Verdict.STUCK : Verdict.OPERATOR;
    }

    /** An open request may stand anywhere on its path, even where a net counter is beyond its final value. */
    private boolean isDoubledWhileOpen(Counts effects) {
        Predicate<String> isOffPath = name -> path.stream().allMatch(left -> effects.minus(left).sign(name) != 0);
        return doubled(effects).stream().anyMatch(isOffPath);
    }

    /** A repeatable effect may precede a rollback, so it does not show that anything was done. */
    private boolean hasEffect(Counts effects) {
        return !effects.nonZero().stream().allMatch(this::isRepeatable);
    }

    private boolean isRepeatable(String name) {
        return plan.counters.get(name).expected() == CrashPlan.Expected.AT_LEAST_ONCE;
    }

    /** An operator can settle such a request neither as done nor as not done. */
    private boolean isHalfWritten(Counts effects) {
        return isOneDatabaseMethod() && hasEffect(effects) && lacksEffect(effects);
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
        return excess.nonZero().stream().filter(name -> excess.sign(name) != -clean.sign(name))
                .filter(name -> !isRepeatable(name)).toList();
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
            case STUCK -> remedyForStuck(one.retries().last(), one.effects());
            case LOCKED -> "The dead attempt still held " + one.heldLock() + ". A real kill frees a Java lock, but "
                    + "nothing in Redis or a table. For a Java lock, add allowJavaLocks().";
            case OPERATOR -> "The outcome stays unknown until an operator or an outcomeResolver settles it."
                    + declarationAgainstOperator(one);
            case UNDONE -> "The request was refused, and nothing of it remains. The client needs a new key.";
            case OK -> "";
        };
    }

    /** Returns the declaration with which this point would need no operator, or an empty text. */
    private String declarationAgainstOperator(Scenarios.Interruption one) {
        IdempotentMethod method = cleanRun.calls.get(0).method;
        if (method == null || Methods.hasSteps(method)) {
            return "";
        }
        String name = Methods.nameOf(method);
        boolean isExternal = method.effects() == DeclaredEffects.EXTERNAL;
        if (isExternal && one.effects().nonZero().isEmpty() && !method.annotation().marksEffectStart()) {
            return " Nothing had happened yet. Set marksEffectStart on " + name + ", and call markEffectStart() just "
                    + "before its outside effect.";
        }
        if (one.attempt().hasCommitted && one.effects().equals(clean) && method.annotation().commitsIn().isEmpty()) {
            return " Everything was done. If no effect follows the last commit of " + name + ", name that transaction "
                    + "in commitsIn.";
        }
        return !isExternal ? "" : " If the outside effect of " + name + " is a notice that may be repeated or lost, "
                + "declare effects = \"database\" (see docs/spring/recipes.md).";
    }

    private String remedyForStuck(Reply last, Counts effects) {
        IdempotentMethod step = last.stepWithOtherArguments().orElse(null);
        if (step != null) {
            return "The retry passes other arguments to " + Methods.nameOf(step) + ", such as a new id or another "
                    + "price. Take that value from a step of the kind LOOKUP. In place of a generated id, send "
                    + "providerKey(), and store the provider's id in your row.";
        }
        if (last.stepWithLostRows().isPresent()) {
            return "A row of " + Methods.nameOf(last.stepWithLostRows().get()) + " rolls back with its request, and a "
                    + "replay would lose it. Write it in the method, or set on-unknown=retry if the provider "
                    + "recognizes a repeated key.";
        }
        if (hasMissedItsSteps(last)) {
            return "The retry ends before it has replayed its finished steps, as when a product has sold out since. "
                    + "Give the request an onAbandoned callback that undoes them.";
        }
        if (last.needsOperator()) {
            return "Only a part of the effects is done, so an operator can neither confirm nor repeat the request. Use "
                    + "one transaction, or steps. An effect outside the database needs effects = \"external\".";
        }
        if (isFalseFailure(last, effects)) {
            return "Every effect is done, but a failure is replayed. Name the transaction that completes the request "
                    + "in commitsIn, or catch the failure of what follows it.";
        }
        return !missesRecord(last) ? "" : "The retry never reaches its record, because other code answers it first. "
                + "Put @Idempotent above that code. If that answer tells the client that its request has succeeded, "
                + "say so with success().";
    }

    private boolean hasMissedItsSteps(Reply last) {
        return last.ran() && isOpen(last) && last.calls().size() == 1 && cleanRun.calls.stream()
                .anyMatch(call -> call.method != null && call.method.isStepInTransaction());
    }

    private String remedyForDouble(String name, Scenarios.Interruption one) {
        Point cause = causeOf(name).orElse(null);
        if (cause == null || one.faults().size() > 1 || one.atDeath() == null || one.atDeath().sign(name) == 0) {
            return "";
        }
        if (cause.isBetweenSteps()) {
            return "'" + name + "' changes outside the steps of " + Methods.nameOf(cause.owner()) + ". Give it a step.";
        }
        if (cause.owner() != null && cause.owner().annotation().marksEffectStart()) {
            return "'" + name + "' changes before " + Methods.nameOf(cause.owner()) + " calls markEffectStart(). Call "
                    + "that first, on the method's own thread.";
        }
        return !cause.isInDatabaseMethod() || cause.kind() == Point.Kind.AFTER_SQL ? ""
                : "A rollback of " + Methods.nameOf(cause.owner()) + " does not undo '" + name
                        + "'. Declare effects = \"external\", or give it a step. For a notice, use repeatableEffect().";
    }

    private String remedyForFalseSuccess(Scenarios.Success success, Scenarios.Interruption one) {
        if (success.reply().failure() == null && success.reply().outermost().noneMatch(call -> call.returnedFailure)) {
            return remedyForLoss(missing(success.effects()).get(0), one);
        }
        return "The protected method has failed, but its sender gets a success and does not retry. Let the failure "
                + "reach the sender. If that answer is no success, say so with success().";
    }

    private String remedyForLoss(String name, Scenarios.Interruption one) {
        if (one.atDeath() == null && one.effects().nonZero().isEmpty() && one.retries().first().isReplay()
                && !Reply.of(one.attempt()).isFailure() && one.point().isInDatabaseMethod()) {
            return "After the failure, the method returns a value that counts as a success. Let the exception out, or "
                    + "make failure-expression true for that value.";
        }
        IdempotentMethod owner = causeOf(name).map(Point::owner).orElse(null);
        if (owner != null && !owner.annotation().commitsIn().isEmpty()
                && one.retries().last().hasProblem("done-not-stored")) {
            return "'" + name + "' changes after the commit of " + owner.annotation().commitsIn() + ", which commitsIn "
                    + "names as the end. Move it before that commit, or use optionalEffect() if it may be lost.";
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
