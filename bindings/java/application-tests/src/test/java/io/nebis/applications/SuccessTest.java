// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.NativeEngine;
import io.nebis.example.admin.R;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import jakarta.servlet.http.HttpServletResponse;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.event.EventListener;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.validation.BindingResult;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** A key is freed only after a rollback, or after a failure without an effect. */
class SuccessTest {
    private static final String FAILED = "#result.code != 200";
    private static final AtomicInteger RUNS = new AtomicInteger();

    private static volatile Supplier<Object> work;
    private static App app;
    private static Services services;
    private static JdbcTemplate jdbc;

    private String key;

    record Address(String street) { }

    record Paid(String order) { }

    @RestController
    static class Orders {
        @PostMapping("/plain")
        @Idempotent(effects = "database", keyFromHeader = "Key", failureExpression = FAILED)
        public Object plain(@RequestBody String order) {
            return run();
        }

        @PostMapping("/transactional")
        @Transactional
        @Idempotent(effects = "database", keyFromHeader = "Key", failureExpression = FAILED)
        public Object transactional(@RequestBody String order) {
            return run();
        }

        @PostMapping("/execute")
        @Transactional
        @Idempotent(effects = "database", keyFromHeader = "Key", failureExpression = FAILED, mode = "execute")
        public Object recordAfterCommit(@RequestBody String order) {
            return run();
        }

        @PostMapping("/webhook")
        @Transactional
        @Idempotent(effects = "database", keyFromHeader = "Key")
        public void webhook(@RequestBody String event) {
            run();
        }

        @PostMapping("/entity")
        @Idempotent(effects = "database", keyFromHeader = "Key")
        public ResponseEntity<Void> webhookWithEntity(@RequestBody String event) {
            run();
            return ResponseEntity.ok().build();
        }

        @PostMapping("/status")
        @Transactional
        @Idempotent(effects = "database", keyFromHeader = "Key", failureExpression = "none")
        public String ownStatus(@RequestBody String order, HttpServletResponse response) {
            response.setStatus((Integer) run());
            return "text";
        }

        @PostMapping("/form")
        @Transactional
        @Idempotent(bizType = "form", effects = "database", window = "1h", failureExpression = "none",
                settings = "wait-millis=60s")
        public String form(@ModelAttribute Address address, BindingResult errors) {
            if (Boolean.FALSE.equals(run())) {
                errors.reject("unknown street");
            }
            return errors.hasErrors() ? "the form with its errors" : "saved";
        }

        @PostMapping("/marking")
        @Transactional
        @Idempotent(effects = "external", keyFromHeader = "Key", marksEffectStart = true)
        public Object marking(@RequestBody String order) {
            return run();
        }

        @PostMapping("/external")
        @Idempotent(effects = "external", keyFromHeader = "Key", retryableExceptions = ArithmeticException.class)
        public Object external(@RequestBody String order) {
            return run();
        }
    }

    static class Services {
        @Idempotent(effects = "database", keyExpression = "#order", scope = "public", failureExpression = "none")
        public String book(String order) {
            return (String) run();
        }

        @Transactional
        @Idempotent(effects = "database", keyExpression = "#order", scope = "public", failureExpression = "none")
        public String bookInTransaction(String order) {
            return (String) run();
        }

        @Idempotent(effects = "database", keyExpression = "#order", scope = "public")
        public void note(String order) {
            run();
        }

        @EventListener
        @Idempotent(effects = "database", keyExpression = "#paid.order()", scope = "public")
        public void onPaid(Paid paid) {
            run();
        }

        @Idempotent(effects = "external", keyExpression = "#order", scope = "public")
        public void send(String order) { }
    }

    @BeforeAll
    static void start() {
        app = App.start(List.of(Orders.class, Services.class));
        services = app.bean(Services.class);
        jdbc = app.bean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS ledger (entry VARCHAR(64) NOT NULL)");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @BeforeEach
    void newKey() {
        key = App.unique();
        work = App::unique;
        RUNS.set(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional", "/execute"})
    void aSuccessIsFinalAlthoughAnotherThreadHasWritten(String path) {
        Supplier<Object> payOnAnotherThread = () -> R.ok(CompletableFuture.supplyAsync(this::pay).join());
        assertReplays(send(path, payOnAnotherThread), send(path, payOnAnotherThread));
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional", "/execute"})
    void aFailureIsFinalOnlyAfterAWrite(String path) {
        send(path, () -> R.fail("balance too low"));
        send(path, () -> ResponseEntity.ok(R.fail("balance too low")));
        send(path, () -> ResponseEntity.status(409).body(R.ok(1)));
        send(path, () -> {
            IdempotentContext.current().markNotExecuted();
            return R.ok(1);
        });
        assertReplays(send(path, () -> R.fail(pay())), send(path, () -> R.ok(pay())));
        assertThat(List.of(RUNS.get(), rows())).containsExactly(5, 1);
    }

    @Test
    void aValueThatTheExpressionCannotJudgeIsFinalOnlyAfterAWrite() {
        send("/plain", () -> "no envelope");
        assertReplays(send("/plain", () -> "no envelope " + pay()), send("/plain", this::pay));
        assertThat(List.of(RUNS.get(), rows())).containsExactly(2, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/transactional", "/execute", "/webhook", "/marking"})
    void aRollbackFreesTheKeyWhateverWasReturned(String path) {
        send(path, () -> {
            pay();
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            return R.ok(1);
        });
        assertReplays(send(path, () -> R.ok(pay())), send(path, () -> R.ok(pay())));
        assertThat(rows()).isOne();
    }

    @Test
    void theCallersRollbackFreesTheKeyOfASuccessAndItsCommitKeepsIt() {
        TransactionTemplate transaction = app.bean(TransactionTemplate.class);
        for (Supplier<String> book : List.<Supplier<String>>of(() -> services.book(key),
                () -> services.bookInTransaction(key))) {
            String undone = transaction.execute(status -> {
                String value = book.get();
                status.setRollbackOnly();
                return value;
            });
            String kept = transaction.execute(status -> book.get());
            assertThat(book.get()).isEqualTo(kept).isNotEqualTo(undone);
        }
    }

    @Test
    void aSuccessInACallbackAfterTheCallersCommitIsFinal() {
        app.bean(TransactionTemplate.class).executeWithoutResult(status ->
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        services.book(key);
                    }
                }));
        services.book(key);
        assertThat(RUNS).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/webhook", "/entity"})
    void anEmptySuccessIsFinalWithoutAnExpression(String path) {
        assertReplays(send(path, App::unique), send(path, this::pay));
        assertThat(rows()).isZero();
    }

    @Test
    void aVoidListenerOrServiceIsFinalWithoutAWrite() {
        for (int delivery = 0; delivery < 2; delivery++) {
            app.context().publishEvent(new Paid(key));
            services.note(key);
        }
        assertThat(RUNS).hasValue(2);
    }

    @Test
    void aStatusOnTheServletResponseIsAFailure() {
        assertThat(send("/status", () -> 402).statusCode()).isEqualTo(402);
        assertReplays(send("/status", () -> 201), send("/status", () -> 500));
    }

    @Test
    void aSecondClickThatWaitedGetsTheFormWithItsErrors() {
        CompletableFuture<Boolean> isValid = new CompletableFuture<>();
        work = isValid::join;
        Supplier<CompletableFuture<HttpResponse<String>>> click =
                () -> app.send("/form", "street=" + key, "Content-Type", "application/x-www-form-urlencoded");
        var first = click.get();
        await().atMost(App.PATIENCE).until(() -> RUNS.get() == 1);
        var second = click.get();
        await().atMost(App.PATIENCE).until(() -> app.bean(NativeEngine.class).metrics()
                .contains("nebis_waiting_duplicates{operation=\"form\"} 1"));
        isValid.complete(false);
        assertThat(List.of(first.join().body(), second.join().body())).containsOnly("the form with its errors");

        work = () -> true;
        assertThat(click.get().join().body()).isEqualTo("saved");
    }

    @Test
    void aFailureBeforeTheMarkFreesTheKey() {
        send("/marking", () -> ResponseEntity.status(402).body("balance too low"));
        AtomicReference<IdempotentContext> failed = new AtomicReference<>();
        failAfter(500, () -> {
            pay();
            failed.set(IdempotentContext.current());
        });
        assertThatThrownBy(failed.get()::markEffectStart).hasMessageContaining("must not start");
        failAfter(409, () -> IdempotentContext.current().markEffectStart());
        assertProblem("outcome-unknown", send("/marking", this::pay));
        assertThat(RUNS).hasValue(3);
    }

    @Test
    void aCommitOrAnInnerExternalMethodCountsAsTheMark() {
        TransactionTemplate separate = new TransactionTemplate(
                app.bean(TransactionTemplate.class).getTransactionManager());
        separate.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
        for (Runnable effect : List.<Runnable>of(() -> separate.execute(status -> pay()), () -> services.send(key))) {
            newKey();
            failAfter(409, effect);
            assertProblem("outcome-unknown", send("/marking", this::pay));
        }
    }

    @Test
    void aCorrectedRequestRunsOnlyAfterAListedException() {
        send("/external", () -> Math.toIntExact(Long.MAX_VALUE));
        work = () -> Integer.parseInt("not listed");
        assertProblem("outcome-unknown", app.post("/external", "corrected", "Key", key));
        assertProblem("mismatch", app.post("/external", "corrected again", "Key", key));
        assertThat(RUNS).hasValue(2);
    }

    private static Object run() {
        RUNS.incrementAndGet();
        return work.get();
    }

    private HttpResponse<String> send(String path, Supplier<Object> body) {
        work = body;
        return app.post(path, "order", "Key", key);
    }

    private void failAfter(int status, Runnable steps) {
        assertThat(send("/marking", () -> {
            steps.run();
            throw new IllegalStateException("a bug");
        }).statusCode()).isEqualTo(status);
    }

    private String pay() {
        jdbc.update("INSERT INTO ledger VALUES (?)", key);
        return "paid";
    }

    private int rows() {
        return jdbc.queryForObject("SELECT count(*) FROM ledger WHERE entry = ?", Integer.class, key);
    }
}
