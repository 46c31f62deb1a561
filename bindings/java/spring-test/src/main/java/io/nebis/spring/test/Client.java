// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Sends requests and reads the counters. Both happen on other threads, because both may wait for a dead attempt. */
final class Client {
    /** A retry may run or resume the request, and then needs one more to see the replay. */
    private static final int MAX_RETRIES = 4;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long BUSY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** {@code first} is what the first retry got, and {@code last} what later ones keep getting. */
    record Retries(Reply first, Reply last) {
        Retries(Reply only) {
            this(only, only);
        }

        @Override
        public String toString() {
            return (first.isFailure() ? last : first).toString();
        }
    }

    private final CrashPlan plan;
    private final Probes probes;
    private final BackgroundTasks tasks;
    private final OpenRecords records = new OpenRecords();
    private Thread newestThread;
    /** The attempt whose threads are parked, or null. */
    private Attempt dead;
    private String heldLock;

    Client(CrashPlan plan, BackgroundTasks tasks) {
        this.plan = plan;
        this.tasks = tasks;
        probes = plan.probes;
    }

    /** Returns when the attempt has ended or has reached its death. */
    Attempt send(CrashTest.Action request, String key, List<Point.Fault> faults, int copies) {
        return send(new Attempt(faults, copies), Collections.nCopies(copies, request), key);
    }

    /** Sends two requests at once, which keep pace with each other. */
    void sendInLockstep(CrashTest.Action one, CrashTest.Action other, String key) {
        Attempt attempt = new Attempt(List.of(), 2);
        attempt.lockstep = new Lockstep();
        send(attempt, List.of(one, other), key);
    }

    private Attempt send(Attempt attempt, List<CrashTest.Action> requests, String key) {
        probes.attempts.push(attempt);
        for (CrashTest.Action request : requests) {
            start(() -> probes.runFor(attempt, () -> {
                try {
                    request.run(key);
                } catch (Throwable failure) {
                    attempt.clientFailure = failure;
                }
                Optional.ofNullable(attempt.lockstep).ifPresent(Lockstep::end);
                attempt.clients.countDown();
                return null;
            }));
        }
        await("the request", () -> attempt.isDead() || attempt.hasEnded());
        records.note(attempt);
        if (!attempt.isDead()) {
            await("an @Async task", () -> tasks.haveEnded(deadThreads()));
            probes.attempts.remove(attempt);
        }
        if (attempt.unsupported != null) {
            throw new CannotJudge(attempt.unsupported);
        }
        return attempt;
    }

    Reply send(CrashTest.Action request, String key) {
        return Reply.of(send(request, key, List.of(), 1));
    }

    Retries retry(String key) {
        return retry(key, reply -> { });
    }

    /** The listener gets each reply before the next retry. */
    Retries retry(String key, Consumer<Reply> listener) {
        Reply first = sendUntilNotBusy(key);
        Reply last = first;
        listener.accept(first);
        for (int sent = 1; sent < MAX_RETRIES && !last.isFinal() && !last.hasProblem("in-progress"); sent++) {
            last = sendUntilNotBusy(key);
            listener.accept(last);
        }
        return new Retries(first, last);
    }

    Counts count() {
        await("an @Async task", () -> tasks.haveEnded(deadThreads()));
        CompletableFuture<Counts> counts = CompletableFuture.supplyAsync(() -> Counts.read(plan.counters), this::start);
        await("a counter", counts::isDone);
        try {
            return counts.join();
        } catch (CompletionException failure) {
            throw failure.getCause() instanceof CannotJudge own ? own : new CannotJudge("a counter failed", failure);
        }
    }

    /** Does for a dead attempt what the servers and the clock do for a killed process. */
    void kill(Attempt attempt) {
        heldLock = null;
        dead = attempt;
        await("a parallel step", () -> attempt.isUnwinding() || attempt.disconnect());
        if (attempt.isUnwinding()) {
            await("a dead attempt", attempt::hasEnded);
        }
        attempt.endLeases();
    }

    /** Lets the dead attempt end. Returns the lock because of which it had to end before its verdict, or null. */
    String unwind() {
        dead.unwind();
        await("a dead attempt", dead::hasEnded);
        probes.attempts.remove(dead);
        dead = null;
        return heldLock;
    }

    void removeOpenRecords() {
        records.remove(plan.beans);
    }

    /** Leaves no thread parked, also if the test has failed halfway. */
    void close() {
        probes.attempts.forEach(Attempt::unwind);
        probes.attempts.clear();
    }

    private Reply sendUntilNotBusy(String key) {
        long started = System.nanoTime();
        Reply reply = send(plan.request, key);
        while (reply.hasProblem("in-progress") && !hasTimedOut(started)) {
            LockSupport.parkNanos(BUSY_PAUSE_NANOS);
            reply = send(plan.request, key);
        }
        return reply;
    }

    private void start(Runnable task) {
        newestThread = new Thread(Libraries.withLogin(task), "nebis-crash-test");
        newestThread.setDaemon(true);
        newestThread.start();
    }

    private void await(String what, BooleanSupplier isDone) {
        for (long started = System.nanoTime(); !isDone.getAsBoolean(); LockSupport.parkNanos(POLL_NANOS)) {
            if (Thread.currentThread().isInterrupted()) {
                throw new CannotJudge("the test's thread was interrupted");
            }
            boolean timedOut = hasTimedOut(started);
            if (dead != null && !dead.isUnwinding()) {
                heldLock = liveThreads().map(this::awaitedLock).flatMap(Optional::stream).findFirst()
                        .orElse(timedOut ? "a lock or a thread, for which " + what + " waited" + places() : null);
                if (heldLock != null) {
                    dead.unwind();
                    started = System.nanoTime();
                }
            } else if (timedOut) {
                throw new CannotJudge(what + " did not end within " + plan.timeout.toMillis() + " ms" + places()
                        + ". If it is only slow, raise timeout()");
            }
        }
    }

    private boolean hasTimedOut(long started) {
        return System.nanoTime() - started > plan.timeout.toNanos();
    }

    /** The JVM knows the owners of monitors and of exclusive locks, unless they are virtual threads. */
    private Optional<String> awaitedLock(Thread waiting) {
        List<Thread> parked = deadThreads();
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(waiting.threadId());
        if (info == null || parked.stream().noneMatch(owner -> owner.threadId() == info.getLockOwnerId())) {
            return Optional.empty();
        }
        return Optional.of("the Java lock at " + probes.lines.of(waiting));
    }

    private List<Thread> deadThreads() {
        return dead == null || dead.isUnwinding() ? List.of() : dead.threads.stream()
                .filter(one -> one.hasPoints && one.hasStopped()).map(one -> one.thread).toList();
    }

    private Stream<Thread> liveThreads() {
        return Stream.concat(Stream.ofNullable(newestThread), probes.attempts.stream()
                .flatMap(attempt -> attempt.threads.stream()).filter(one -> !one.isParked).map(one -> one.thread));
    }

    private String places() {
        List<String> lines = liveThreads().map(probes.lines::of).filter(line -> !line.isEmpty()).distinct().toList();
        return lines.isEmpty() ? "" : " at " + String.join(" and ", lines);
    }
}
