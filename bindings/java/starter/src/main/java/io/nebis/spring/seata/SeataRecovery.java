// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.engine.Ending;
import io.nebis.engine.NativeEngine;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The background threads: they answer the engine's questions, watch joined transactions, and delete witnesses. */
final class SeataRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(SeataRecovery.class);
    private static final long INTERVAL_MILLIS = 200;
    private static final long STOP_MILLIS = 5_000;
    /** Each open call occupies a thread of the engine. */
    private static final int MAX_WATCHED = 1024;
    /** A rollback can take seconds, which should not hold up other questions. */
    private static final int ANSWERING_THREADS = 4;

    private final Outcomes outcomes;
    private final WitnessCleaner cleaner;
    private final Queue<JoinedTransaction> watched = new LinkedBlockingQueue<>(MAX_WATCHED);
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();

    SeataRecovery(Outcomes outcomes, WitnessCleaner cleaner) {
        this.outcomes = outcomes;
        this.cleaner = cleaner;
    }

    /** Starts the threads unless they run. */
    synchronized void start(NativeEngine engine) {
        if (!threads.isEmpty()) {
            return;
        }
        for (int i = 0; i < ANSWERING_THREADS; i++) {
            repeat("nebis-seata-recovery-" + i, 0, () -> answer(engine), () -> { });
        }
        repeat("nebis-seata-watcher", INTERVAL_MILLIS, this::pollWatched, () -> {
            for (JoinedTransaction joined = watched.poll(); joined != null; joined = watched.poll()) {
                joined.end(Ending.UNDECIDED);
            }
        });
        repeat("nebis-seata-cleaner", INTERVAL_MILLIS, () -> clean(engine, false), () -> clean(engine, true));
    }

    /** Ends the attempt when its transaction has ended. Returns false if no more can be watched. */
    synchronized boolean watch(JoinedTransaction joined) {
        return stopping.getCount() != 0 && watched.offer(joined);
    }

    void stop() throws InterruptedException {
        List<Thread> running;
        synchronized (this) {
            stopping.countDown();
            running = List.copyOf(threads);
        }
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(STOP_MILLIS);
        for (Thread thread : running) {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
        }
    }

    private void answer(NativeEngine engine) {
        String question = engine.nextQuestion(INTERVAL_MILLIS);
        if (question == null) {
            return;
        }
        Witness witness = Witness.parse(question);
        engine.reply(question, switch (witness == null ? Outcomes.Verdict.PENDING : outcomes.recover(witness)) {
            case COMMITTED -> Ending.COMMITTED;
            case ROLLED_BACK -> Ending.ROLLED_BACK;
            default -> Ending.UNDECIDED;
        });
    }

    private void pollWatched() {
        for (JoinedTransaction joined : List.copyOf(watched)) {
            boolean ended = true;
            try {
                ended = stopping.getCount() != 0 && joined.poll(outcomes);
            } finally {
                if (ended) {
                    watched.remove(joined);
                }
            }
        }
    }

    private void clean(NativeEngine engine, boolean all) {
        for (String recorded = engine.nextRecorded(); recorded != null; recorded = engine.nextRecorded()) {
            Witness witness = Witness.parse(recorded);
            if (witness != null) {
                cleaner.schedule(witness);
            }
        }
        cleaner.clean(all);
    }

    private void repeat(String name, long pauseMillis, Runnable step, Runnable atStop) {
        Thread thread = new Thread(() -> {
            try {
                boolean succeeded = true;
                while (!stopping.await(succeeded ? pauseMillis : STOP_MILLIS, TimeUnit.MILLISECONDS)) {
                    succeeded = runLogged(step);
                }
                runLogged(atStop);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }, name);
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
    }

    private static boolean runLogged(Runnable step) {
        try {
            step.run();
            return true;
        } catch (RuntimeException e) {
            LOG.error("A step of the recovery of global transactions failed.", e);
            return false;
        }
    }
}
