// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.NativeAdmin;
import io.nebis.engine.NativeEngine;
import io.nebis.spring.IdempotentCalls;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.NotExecutedException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/** No retry repeats an effect that Nebis has seen, whatever the method declares. */
@SuppressWarnings("removal") // RestTemplate, which applications still use
class SeenEffectsTest extends SeenEffectsFixture {
    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "inside", "execute", "marking", "steps"})
    void aChargeThroughSpringsClientHoldsTheKey(String method) {
        assertRepeatedOnlyWithoutNebis(method, () -> post("builder", Map.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "templateBuilder", "plainTemplate", "bufferingTemplate"})
    void eachClientIsSeenExceptForItsReads(String client) {
        assertRepeatedOnlyWithoutNebis("atomic", () -> post(client, Map.of()));
        assertRetryRuns("atomic", () -> post(client, Map.of(IdempotentCalls.READ, "true")));
    }

    @Test
    void aTemplateKeepsItsFactoryAndGetsNoInterceptor() {
        RestTemplate template = app.context().getBean("plainTemplate", RestTemplate.class);
        assertThat(template.getRequestFactory()).isInstanceOf(SimpleClientHttpRequestFactory.class);
        assertThat(template.getInterceptors()).isEmpty();
    }

    @Test
    void theHoldNamesTheCallButNotItsPath() {
        fail("atomic", () -> post("builder", Map.of()));
        String causes = "SELECT count(*) FROM idempotent_note n WHERE n::text LIKE ? OR n::text LIKE ?";
        String text = "a retry would repeat the call to 127.0.0.1 with POST";
        String inBytes = HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8));
        await().atMost(App.PATIENCE).until(() -> app.bean(JdbcTemplate.class)
                .queryForObject(causes, Integer.class, "%" + text + "%", "%" + inBytes + "%") > 0);
        assertThat(app.bean(IdempotentOperator.class).find("seenAtomic", key)).singleElement()
                .returns(IdempotentOperator.State.HELD, IdempotentOperator.Entry::state);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "marking", "steps"})
    void readsNoticesAndRolledBackWritesDoNotCount(String method) {
        assertRetryRuns(method, () -> {
            app.bean(RestClient.class).get().uri(url()).retrieve().toBodilessEntity();
            withoutEffect(() -> post("builder", Map.of()));
            withoutEffect(() -> onExecutor(() -> write(key)).join());
            onExecutor(() -> withoutEffect(() -> write(key))).join();
            onExecutor(() -> rollBackAround(() -> write(key))).join();
            onExecutor(this::rows).join();
            app.bean(JdbcTemplate.class).update("DELETE FROM seen_rows WHERE entry = 'none'");
        });
    }

    @Test
    void withoutEffectExemptsNeitherAKeyedCallNorAProtectedMethod() {
        assertRepeatedOnlyWithoutNebis("atomic",
                () -> withoutEffect(() -> post("builder", Map.of("Idempotency-Key", App.unique()))));
        assertRepeatedOnlyWithoutNebis("plain", () -> withoutEffect(() -> charge(false)));
    }

    @Test
    void aNestedMethodThatHadNoEffectDoesNotCount() {
        assertRetryRuns("atomic", () -> assertThatThrownBy(() -> charge(true)).hasMessage("declined"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "marking", "steps"})
    void aTaskOfSpringsExecutorCounts(String method) {
        assertRepeatedOnlyWithoutNebis(method, () -> onExecutor(() -> write(key)).join());
        assertRepeatedOnlyWithoutNebis(method, () -> onExecutor(() -> charge(false)).join());
        assertRepeatedOnlyWithoutNebis(method, () -> onExecutor(() -> post("builder", Map.of())).join());
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "marking", "steps"})
    void aTaskThatOutlastsASuccessIsLeftAlone(String method) {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        List<CompletableFuture<Void>> tasks = new CopyOnWriteArrayList<>();
        assertThat(retry(method, () -> tasks.add(onExecutor(() -> {
            answered.join();
            write(key);
            charge(false);
            post("builder", Map.of());
        })))).isNull();
        answered.complete(null);
        tasks.get(0).join();
        assertThat(effects()).isEqualTo(3);
    }

    @Test
    void aCallBeforeACommitThatFailsHoldsTheKey() {
        work = () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                post("builder", Map.of());
                throw new IllegalStateException("no stock");
            }
        });
        assertThatThrownBy(() -> call("atomic")).isInstanceOf(RuntimeException.class);
        assertHeld(retry("atomic", () -> post("builder", Map.of())));
        assertThat(effects()).isOne();
    }

    @Test
    void aWriteBetweenStepsStopsTheRequestWhenTheNextStepFails() {
        for (App one : List.of(protectedApp, withoutNebis)) {
            reset();
            app = one;
            secondStep = () -> {
                throw new NotExecutedException("no van");
            };
            assertThat(retry("steps", () -> write(key))).hasMessage("no van");
            secondStep = () -> { };
            Throwable ofRetry = retry("steps", () -> write(key));
            assertThat(rows()).isEqualTo(one == protectedApp ? 1 : 2);
            if (one == protectedApp) {
                assertHeld(ofRetry);
            }
        }
    }

    @Test
    void anOperatorCanLetAStoppedRequestRepeatItsEffect() {
        fail("steps", () -> write(key));
        IdempotentOperator.Entry stopped = app.bean(IdempotentOperator.class).find("seenSteps", key).get(0);
        new NativeAdmin(app.bean(NativeEngine.class)).call("records/" + stopped.id() + "/accept",
                "{\"version\":" + stopped.version() + ",\"reason\":\"a harmless row\"}", "ann", null);
        assertThat(retry("steps", () -> write(key))).isNull();
        assertThat(rows()).isEqualTo(2);
        key = "reserved " + key;
        assertThat(rows()).isOne();
    }

    @Test
    void aResumedRequestIsWatchedToo() {
        IdempotentOperator operator = app.bean(IdempotentOperator.class);
        fail("resumed", () -> { });
        work = () -> {
            write(key);
            throw new IllegalStateException("no stock");
        };
        await().atMost(App.PATIENCE).until(() -> {
            operator.ask(operator.find("seenResumed", key).get(0), "ann", "continue");
            return rows() > 0;
        });
        await().atMost(App.PATIENCE).untilAsserted(() -> assertHeld(catchThrowable(() -> call("resumed"))));
        assertThat(rows()).isOne();
    }

    @Test
    void theWritesAndCallsOfAStepDoNotStopItsRequest() {
        secondStep = () -> {
            post("builder", Map.of());
            throw new NotExecutedException("no van");
        };
        assertThat(retry("steps", () -> rollBackAround(() -> write(key)))).hasMessage("no van");
        secondStep = () -> onExecutor(() -> write(key)).join();
        assertThat(retry("steps", () -> { })).isNull();
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"atomic", "inside", "execute"})
    void aRetryableCheckedExceptionRollsItsOwnTransactionBack(String method) {
        for (App one : List.of(protectedApp, withoutNebis)) {
            reset();
            app = one;
            assertThat(retry(method, this::writeAndAskForRetry)).hasMessage("try again");
            assertThat(retry(method, () -> write(key))).isNull();
            assertThat(rows()).isEqualTo(one == protectedApp ? 1 : 2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"atomic", "inside", "execute"})
    void aRetryableExceptionLeavesTheCallersTransactionAloneAndIsNotRepeated(String method) {
        app.bean(TransactionTemplate.class).executeWithoutResult(
                status -> assertThat(retry(method, this::writeAndAskForRetry)).hasMessage("try again"));
        assertThat(retry(method, () -> write(key))).isNotNull();
        assertThat(rows()).isOne();
        key = App.unique();
        rollBackAround(() -> assertThat(retry(method, this::writeAndAskForRetry)).hasMessage("try again"));
        assertThat(retry(method, () -> write(key))).isNull();
        assertThat(rows()).isOne();
    }

    @Test
    void aRetryableExceptionInNoRollbackForFailsTheStart() {
        assertThatThrownBy(() -> start(List.of(Contradiction.class), true))
                .hasStackTraceContaining("java.io.IOException is retryable, but noRollbackFor commits");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "inside", "execute", "external", "marking"})
    void aCommittedRowOutweighsNotExecuted(String method) {
        assertThat(retry(method, () -> {
            write(key);
            IdempotentContext.current().markNotExecuted();
        })).isNull();
        assertHeld(retry(method, () -> write(key)));
        assertThat(rows()).isOne();
    }

    @Test
    void anExternalMethodMaySayThatItsCallWasDeclinedButNotThatItsRowWas() {
        Executable declined = () -> {
            post("builder", Map.of());
            throw new NotExecutedException("declined");
        };
        assertThat(retry("external", declined)).hasMessage("declined");
        assertThat(retry("external", () -> {
            write(key);
            declined.execute();
        })).hasMessage("declined");
        assertHeld(retry("external", () -> write(key)));
        assertThat(rows()).isOne();
    }
}
