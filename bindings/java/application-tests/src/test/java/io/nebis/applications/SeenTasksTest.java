// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.StringUtils;

/** A task that outlasts its method is neither stopped nor repeated. */
@ExtendWith(OutputCaptureExtension.class)
class SeenTasksTest extends SeenEffectsFixture {
    private CompletableFuture<Void> mayStart;
    private volatile CompletableFuture<Void> task;

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "inside", "marking", "steps"})
    void anAlertAfterAFailureIsSentAndNotRepeated(String method) {
        for (App one : List.of(protectedApp, withoutNebis)) {
            reset();
            app = one;
            fail(method, () -> submit(() -> write(key)));
            finishTask();
            assertThat(rows()).isOne();
            assertOnlyRepeatedWithoutNebis(method, () -> write(key));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "steps"})
    void aSlowTaskWithoutAnEffectOnlyDelaysTheRetry(String method) {
        fail(method, () -> submit(this::rows));
        assertThat(retry(method, () -> write(key))).isInstanceOfSatisfying(IdempotentException.class,
                refusal -> assertThat(refusal.getProblem()).isEqualTo("in-progress"));
        finishTask();
        awaitEnd(method);
        assertThat(retry(method, () -> write(key))).isNull();
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "inside", "execute"})
    void aChargeOfATaskIsNotRepeatedAfterTheCallersRollback(String method) {
        for (App one : List.of(protectedApp, withoutNebis)) {
            for (boolean isLate : List.of(false, true)) {
                reset();
                app = one;
                rollBackAround(() -> {
                    assertThat(retry(method, () -> {
                        write(key);
                        submit(this::pay);
                    })).isNull();
                    if (!isLate) {
                        finishTask();
                    }
                });
                finishTask();
                assertOnlyRepeatedWithoutNebis(method, this::pay);
            }
        }
    }

    @Test
    void aTaskFollowsTheCommitOfItsCaller() {
        app.bean(TransactionTemplate.class).executeWithoutResult(status -> assertThat(retry("atomic", () -> {
            write(key);
            submit(this::pay);
        })).isNull());
        finishTask();
        assertThat(retry("atomic", this::pay)).isNull();
        assertThat(effects()).isEqualTo(2);
    }

    @Test
    void aChargeOfATaskIsNotRepeatedAfterAFailedCommit() {
        assertThat(retry("atomic", () -> {
            submit(this::pay);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    mayStart.complete(null);
                    throw new IllegalStateException("no stock");
                }
            });
        })).isNotNull();
        finishTask();
        assertOnlyRepeatedWithoutNebis("atomic", this::pay);
    }

    @Test
    void theTaskOfANestedMethodCountsForItsCaller() {
        String outer = key;
        fail("atomic", () -> {
            work = () -> submit(this::pay);
            app.bean(Orders.class).plain(App.unique());
        });
        finishTask();
        assertThat(CHARGES).containsOnlyOnce(outer);
        assertOnlyRepeatedWithoutNebis("atomic", this::pay);
    }

    @Test
    void aRejectedTaskHoldsNothing() {
        ThreadPoolTaskExecutor closed = (ThreadPoolTaskExecutor) app.context().getAutowireCapableBeanFactory()
                .initializeBean(new ThreadPoolTaskExecutor(), "closedPool");
        closed.shutdown();
        assertRetryRuns("atomic", () -> assertThatThrownBy(() -> closed.execute(this::pay))
                .isInstanceOf(RejectedExecutionException.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "inside", "execute", "external"})
    void aProtectedCallAfterACommitRunsOnceAndReportsNoOutage(String method, CapturedOutput log)
            throws Throwable {
        int start = log.length();
        String outer = App.unique();
        work = () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                assertThat(retry(method, () -> write(key))).isNull();
            }
        });
        app.bean(Orders.class).atomic(outer);
        assertThat(retry(method, () -> write(key))).isNull();
        assertThat(rows()).isOne();
        assertThat(log.toString().substring(start)).doesNotContain("unavailable");
    }

    private void submit(Runnable effect) {
        CompletableFuture<Void> gate = new CompletableFuture<>();
        mayStart = gate;
        task = onExecutor(() -> {
            gate.join();
            effect.run();
        });
    }

    private void finishTask() {
        mayStart.complete(null);
        task.join();
    }

    private void pay() {
        post("builder", Map.of());
    }

    private void assertOnlyRepeatedWithoutNebis(String method, Runnable effect) {
        awaitEnd(method);
        Throwable ofRetry = retry(method, effect::run);
        assertThat(effects()).isEqualTo(app == protectedApp ? 1 : 2);
        if (app == protectedApp) {
            assertHeld(ofRetry);
        }
    }

    private void awaitEnd(String method) {
        await().atMost(App.PATIENCE).until(() -> app.bean(IdempotentOperator.class)
                .find("seen" + StringUtils.capitalize(method), key).stream()
                .noneMatch(entry -> entry.state() == IdempotentOperator.State.RUNNING));
    }
}
