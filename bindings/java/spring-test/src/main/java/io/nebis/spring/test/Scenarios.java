// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** One run of a crash test. Each scenario has a new key, and ends before the next one starts. */
final class Scenarios {
    private static final int CONCURRENT_COPIES = 4;
    /** Of a loop, the test tries this many rounds and the last one. */
    private static final int MAX_LEADING_ROUNDS = 2;
    private static final int MAX_SCENARIOS = 2000;
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

    /**
     * A request that has met its faults and was retried.
     *
     * @param atDeath the effects that its death left, or null
     * @param heldLock what its dead attempt had to release before the retry could end, or null
     * @param firstSuccess where its sender would have stopped, or null. The test goes on, because that answer may not
     *     arrive.
     */
    record Interruption(List<Point.Fault> faults, Attempt attempt, Counts atDeath, Client.Retries retries,
            Counts effects, String heldLock, Success firstSuccess) {
        Point point() {
            return faults.get(faults.size() - 1).point();
        }
    }

    /** An answer after which the sender does not retry, and the effects until then. */
    record Success(Reply reply, Counts effects) { }

    private final CrashPlan plan;
    private final BackgroundTasks tasks;
    private final Client client;
    private final Notes notes = new Notes();
    private final List<CrashReport.Row> rows = new ArrayList<>();
    private final List<Interruption> interruptions = new ArrayList<>();
    private final Instant started = Instant.now();
    private Instant lastProgress = started;
    private Counts clean;
    private Judge judge;
    private Successes successes;

    Scenarios(CrashPlan plan) {
        this.plan = plan;
        tasks = new BackgroundTasks(plan.beans);
        client = new Client(plan, tasks);
    }

    CrashReport run() {
        Evidence.checkPlan(plan);
        try {
            Attempt learned = learn();
            if (hasPassed()) {
                duplicates();
            }
            if (hasPassed()) {
                twoKeys();
                twoWays();
                refusal();
                interruptEverywhere(learned.points());
                judge.learnFrom(interruptions);
                interruptions.stream().map(judge::interrupted).forEach(rows::add);
                afterErrors(Reply::isRefusal, "a new key", this::withNewKey, Judge.NEW_KEY_REMEDY);
                if (plan.secondKey != null) {
                    afterErrors(Reply::isFailure, "a second key", this::withSecondKey,
                            Judge.TWO_KEYS_REMEDY + Judge.KEEP_STATE);
                }
                if (plan.otherWay != null) {
                    afterErrors(Reply::isFailure, "the other way", () -> plan.otherWay,
                            Judge.TWO_WAYS_REMEDY + Judge.KEEP_STATE);
                }
                Evidence.checkCountersMove(clean, interruptions);
                notes.warnOfFalseFailures(judge, interruptions);
                checkStillWorks();
            } else {
                notes.notTried("failures and deaths, because the request already goes wrong without them");
            }
            judge.writeAfterCompletion(interruptions).ifPresent(rows::add);
            notes.describe(plan, learned, successes, interruptions);
            removeOpenRecords();
            String methods = Reply.of(learned).outermost().filter(call -> call.method != null)
                    .map(call -> Methods.nameOf(call.method)).distinct().collect(Collectors.joining(" and "));
            return new CrashReport(String.format(Locale.ROOT, "%s, %d scenarios in %.1f s%s. A clean run has %s.",
                    methods, rows.size(), Duration.between(started, Instant.now()).toMillis() / 1000.0,
                    describeOperatorPoints(), clean), rows, notes.lines(), hasPassed());
        } finally {
            client.close();
        }
    }

    private void removeOpenRecords() {
        try {
            client.removeOpenRecords();
        } catch (IdempotentException | NativeException failure) {
            notes.lines().add("Some records of this test are still open: " + failure.getMessage());
        }
    }

    private String describeOperatorPoints() {
        long count = rows.stream().filter(row -> row.verdict() == CrashReport.Verdict.OPERATOR).count();
        return count == 0 ? "" : ", of which " + count + (count == 1 ? " needs" : " need") + " an operator";
    }

    List<Interruption> interruptions() {
        return interruptions;
    }

    /** The points are those of the second request, because the first also fills caches and sequences. */
    private Attempt learn() {
        String key = newKey();
        Counts before = client.count();
        long earlierTasks = tasks.submitted();
        Attempt first = client.send(plan.request, key, List.of(), 1);
        clean = since(before);
        Evidence.checkCleanRun(plan, first, clean);
        if (tasks.submitted() > earlierTasks && !first.hasParallelSteps) {
            notes.notTried("the loss of @Async tasks, which survive a simulated death but not a real one");
        }
        Client.Retries repeats = client.retry(key);
        Counts afterRepeats = since(before);
        key = newKey();
        before = client.count();
        Attempt second = client.send(plan.request, key, List.of(), 1);
        successes = new Successes(plan, Reply.of(first), Reply.of(second));
        Evidence.checkSuccess(plan, successes, Reply.of(first));
        judge = new Judge(plan, clean, first, successes);
        rows.add(judge.repeated("repeat", Reply.of(first), repeats, afterRepeats));
        rows.add(judge.anotherRequest(Reply.of(second), since(before)));
        return second;
    }

    private void duplicates() {
        String key = newKey();
        Counts before = client.count();
        Reply copies = Reply.of(client.send(plan.request, key, List.of(), CONCURRENT_COPIES));
        rows.add(judge.repeated("concurrent repeats", copies, client.retry(key), since(before)));
        if (plan.anotherUser != null) {
            key = newKey();
            client.send(plan.request, key);
            before = client.count();
            rows.add(judge.anotherUser(client.send(plan.anotherUser, key), since(before)));
        }
    }

    /** Each sender also retries, because a refusal may have freed its key. */
    private void twoKeys() {
        if (plan.secondKey == null) {
            return;
        }
        String prepared = newKey();
        Counts before = client.count();
        Evidence.checkSecondKey(client.send(withSecondKey(), prepared), since(before), clean);
        for (boolean atOnce : List.of(false, true)) {
            String order = newKey();
            CrashTest.Action other = withSecondKey();
            before = client.count();
            if (atOnce) {
                client.sendInLockstep(plan.request, other, order);
            }
            client.send(plan.request, order);
            Reply second = client.send(other, order);
            rows.add(judge.twoRequests(atOnce ? "two keys at once" : "two keys in turn", second, since(before),
                    Judge.TWO_KEYS_REMEDY));
        }
    }

    private void twoWays() {
        if (plan.otherWay == null) {
            return;
        }
        String order = newKey();
        Counts before = client.count();
        Evidence.checkOtherWay(client.send(plan.otherWay, order), since(before), clean);
        rows.add(judge.twoRequests("the other way first", client.send(plan.request, order), since(before),
                Judge.TWO_WAYS_REMEDY));
        for (boolean atOnce : List.of(false, true)) {
            order = newKey();
            before = client.count();
            if (atOnce) {
                client.sendInLockstep(plan.request, plan.otherWay, order);
            }
            client.send(plan.request, order);
            rows.add(judge.twoRequests(atOnce ? "both ways at once" : "the other way second",
                    client.send(plan.otherWay, order), since(before), Judge.TWO_WAYS_REMEDY));
        }
    }

    /** A sender who has got an error may try the same order with a new key, or in another way. */
    private void afterErrors(Predicate<Reply> isError, String what, Supplier<CrashTest.Action> other, String remedy) {
        for (Interruption one : interruptions) {
            if (one.faults().size() > 1 || one.attempt().isDead() || !isError.test(Reply.of(one.attempt()))) {
                continue;
            }
            showProgress(one.faults().get(0));
            String order = newKey();
            CrashTest.Action next = other.get();
            Counts before = client.count();
            client.send(plan.request, order, one.faults(), 1);
            Reply second = client.send(next, order);
            rows.add(judge.afterError(one, what, second, since(before), remedy));
            client.retry(order); // leaves no request open that a callback would finish during a later scenario
        }
    }

    private CrashTest.Action withNewKey() {
        String key = newKey();
        return _ -> plan.request.run(key);
    }

    private CrashTest.Action withSecondKey() {
        String key = makeKey();
        return order -> plan.secondKey.run(order, key);
    }

    /** What the two actions change does not count, because the balance may be one of the counters. */
    private void refusal() {
        if (plan.beginRefusal == null) {
            return;
        }
        String key = newKey();
        Counts whileRefused;
        prepare("refusal()", plan.beginRefusal, key);
        try {
            Counts before = client.count();
            client.send(plan.request, key);
            whileRefused = since(before);
        } finally {
            prepare("refusal()", plan.endRefusal, key);
        }
        if (whileRefused.equals(clean)) {
            throw new CannotJudge("it had all its effects after the first action of refusal(). Make that action "
                    + "cause a refusal");
        }
        Counts before = client.count().minus(whileRefused);
        rows.add(judge.refused(client.retry(key), since(before)));
    }

    private void interruptEverywhere(List<Point> points) {
        for (Point.Fault fault : faultsAt(points)) {
            Attempt attempt = interrupt(List.of(fault));
            if (attempt != null && !fault.dies()) {
                // A catch block, a fallback or a retry has points that the clean run lacks.
                List<Point> further = attempt.points().stream().dropWhile(point -> !point.isSameAs(fault.point()))
                        .filter(point -> points.stream().noneMatch(point::isSameAs)).toList();
                faultsAt(further).forEach(second -> interrupt(List.of(fault, second)));
            }
        }
    }

    private List<Point.Fault> faultsAt(List<Point> points) {
        Map<String, Integer> rounds = new HashMap<>();
        points.forEach(point -> rounds.put(point.site(), point.occurrence()));
        List<Point.Fault> faults = new ArrayList<>();
        for (Point point : points) {
            if (point.occurrence() > MAX_LEADING_ROUNDS && point.occurrence() < rounds.get(point.site())) {
                notes.notTried("the rounds of a loop between its second and its last");
                continue;
            }
            if (point.canDie()) {
                faults.add(new Point.Fault(point, true));
            }
            if (point.canFail()) {
                faults.add(new Point.Fault(point, false));
            }
        }
        return faults;
    }

    /** Returns null if the scenario was not tried. */
    private Attempt interrupt(List<Point.Fault> faults) {
        Point.Fault last = faults.get(faults.size() - 1);
        if (last.dies() && !plan.allowsJavaLocks && interruptions.stream().anyMatch(one -> one.heldLock() != null)) {
            notes.notTried("the deaths after the first one that held a lock");
            return null;
        }
        showProgress(last);
        String key = newKey();
        Counts before = client.count();
        Attempt attempt = client.send(plan.request, key, faults, 1);
        if (!attempt.hasMetAllFaults()) {
            checkStillWorks();
            notes.notTried(last + " at " + last.point().line() + ", which not every request reaches");
            return null;
        }
        interruptions.add(attempt.isDead() ? retryAfterDeath(faults, attempt, key, before)
                : retryAfterFailure(faults, attempt, key, before));
        return attempt;
    }

    private Interruption retryAfterFailure(List<Point.Fault> faults, Attempt failed, String key, Counts before) {
        AtomicReference<Success> success = new AtomicReference<>();
        noteSuccess(success, Reply.of(failed), before);
        Client.Retries retries = client.retry(key, reply -> noteSuccess(success, reply, before));
        return new Interruption(faults, failed, null, retries, since(before), null, success.get());
    }

    private void noteSuccess(AtomicReference<Success> first, Reply reply, Counts before) {
        if (first.get() == null && judge.endsRetries(reply)) {
            first.set(new Success(reply, since(before)));
        }
    }

    private Interruption retryAfterDeath(List<Point.Fault> faults, Attempt dead, String key, Counts atStart) {
        client.kill(dead);
        Counts atDeath = since(atStart);
        if (plan.afterDeath != null) {
            prepare("onDeath()", plan.afterDeath, key);
        }
        Counts before = plan.afterDeath == null ? atStart : client.count().minus(atDeath);
        AtomicReference<Success> success = new AtomicReference<>();
        Client.Retries retries = client.retry(key, reply -> noteSuccess(success, reply, before));
        Counts effects = since(before);
        String heldLock = client.unwind();
        if (heldLock != null) {
            effects = since(before);
        } else if (!retries.last().isFinal() && effects.equals(atDeath) && retries.last().isFailure()) {
            // A tryLock() fails without waiting, so only a further retry shows that the dead attempt was in the way.
            Client.Retries later = client.retry(key);
            if (later.last().isFinal() && since(before).equals(clean)) {
                return new Interruption(faults, dead, atDeath, later, clean, "a lock or a flag", null);
            }
        }
        return new Interruption(faults, dead, atDeath, retries, effects, heldLock, success.get());
    }

    /** A wallet or a stock that the test has used up would look like lost effects, or hide points. */
    private void checkStillWorks() {
        String key = newKey();
        Counts before = client.count();
        Evidence.checkRepeatable(client.send(plan.request, key), since(before), clean);
    }

    private void showProgress(Point.Fault next) {
        if (interruptions.size() >= MAX_SCENARIOS) {
            throw new CannotJudge("it has more than " + MAX_SCENARIOS + " scenarios. Send a smaller request");
        }
        if (Instant.now().isAfter(lastProgress.plus(PROGRESS_INTERVAL))) {
            lastProgress = Instant.now();
            System.out.println("Crash test: " + interruptions.size() + " scenarios, now at " + next.point().line());
        }
    }

    private boolean hasPassed() {
        return rows.stream().allMatch(row -> switch (row.verdict()) {
            case DOUBLED, LOST, STUCK, LOCKED -> false;
            case OPERATOR -> !plan.forbidsOperator;
            case UNDONE, OK -> true;
        });
    }

    private Counts since(Counts before) {
        return client.count().minus(before);
    }

    private String newKey() {
        String key = makeKey();
        prepare("given()", plan.setUp, key);
        return key;
    }

    private String makeKey() {
        try {
            return plan.keys.call();
        } catch (Exception failure) {
            throw new CannotJudge("the function of keys() threw " + failure, failure);
        }
    }

    private static void prepare(String what, CrashTest.Action action, String key) {
        try {
            action.run(key);
        } catch (Exception failure) {
            throw new CannotJudge("an action of " + what + " threw " + failure, failure);
        }
    }
}
