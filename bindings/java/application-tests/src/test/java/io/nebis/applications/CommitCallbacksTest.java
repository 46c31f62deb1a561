// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.support.CallingAttempt;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** The context lasts through the callbacks of the method's own commit, and a mark stays within its request. */
@ExtendWith(OutputCaptureExtension.class)
class CommitCallbacksTest {
    private static final Map<String, Runnable> WORK = new ConcurrentHashMap<>();

    private static App app;
    private static App plain;

    private final String key = App.unique();
    private final List<String> seen = new CopyOnWriteArrayList<>();

    record BeforeCommit(Runnable work) { }

    record AfterCommit(Runnable work) { }

    @RestController
    static class Bookings {
        @PostMapping("/external")
        @Transactional
        @Idempotent(bizType = "external", effects = "external", keyFromHeader = "Key")
        public void external(@RequestHeader("Key") String key) {
            WORK.get(key).run();
        }

        @PostMapping("/database")
        @Transactional
        @Idempotent(bizType = "database", effects = "database", keyFromHeader = "Key")
        public void database(@RequestHeader("Key") String key) {
            WORK.get(key).run();
        }

        @PostMapping("/marking")
        @Transactional
        @Idempotent(bizType = "marking", effects = "external", keyFromHeader = "Key", marksEffectStart = true,
                commitsIn = "Bookings.marking")
        public void marking(@RequestHeader("Key") String key) {
            WORK.get(key).run();
        }

        @PostMapping("/unprotected")
        public void unprotected(@RequestHeader("Key") String key) {
            WORK.get(key).run();
        }
    }

    static class Listeners {
        @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
        public void before(BeforeCommit event) {
            event.work().run();
        }

        @TransactionalEventListener
        public void after(AfterCommit event) {
            event.work().run();
        }
    }

    @BeforeAll
    static void start() {
        List<Class<?>> beans = List.of(Bookings.class, Listeners.class);
        app = App.start(beans, "nebis.idempotent.service=callbacks");
        plain = App.start(beans, "nebis.idempotent.enabled=false");
        app.bean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS booked (entry VARCHAR(64) NOT NULL)");
    }

    @AfterAll
    static void stop() {
        app.close();
        plain.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/external", "/database", "/marking"})
    void everyCallbackHasTheMethodsKey(String path) {
        Runnable note = () -> seen.add(IdempotentContext.current().attempt().key());
        send(app, path, key, () -> {
            book(app);
            note.run();
            publish(app, new BeforeCommit(() -> {
                note.run();
                publish(app, new AfterCommit(note));
            }));
            beforeCompletion(note);
            afterCommit(() -> publish(app, new AfterCommit(note)));
        });
        assertThat(seen).hasSize(5).containsOnly(seen.get(0)).doesNotContain("");
    }

    @Test
    void theContextLeavesTheThreadAfterACommitAndAfterItsFailure() {
        for (Runnable callback : List.<Runnable>of(() -> { }, CommitCallbacksTest::loseReply, () -> {
            throw new UnexpectedRollbackException("a callback's own transaction has failed");
        })) {
            String inner = App.unique();
            WORK.put(inner, () -> publish(app, new BeforeCommit(callback)));
            send(app, "/unprotected", App.unique(), () -> {
                try {
                    app.bean(Bookings.class).external(inner);
                } finally {
                    seen.add(IdempotentContext.current().attempt().key());
                }
            });
        }
        assertThat(seen).containsExactly("", "", "");
    }

    @Test
    void aCardThatIsDeclinedDuringTheCommitLetsTheRetryRun() {
        for (App each : List.of(plain, app)) {
            assertThat(send(each, "/external", key, () -> publish(each, new BeforeCommit(() -> {
                IdempotentContext.current().markNotExecuted();
                throw new IllegalArgumentException("declined");
            }))).statusCode()).isEqualTo(500);
            assertThat(send(each, "/external", key, () -> seen.add("paid")).statusCode()).isEqualTo(200);
        }
        assertThat(seen).hasSize(2);
    }

    @Test
    void aLostReplyDuringTheCommitHoldsTheKeyAndNamesTheException() {
        send(app, "/external", key, () -> publish(app, new BeforeCommit(CommitCallbacksTest::loseReply)));
        assertProblem("outcome-unknown", send(app, "/external", key, () -> seen.add("paid again")));
        await().atMost(App.PATIENCE).untilAsserted(() -> assertThat(app.bean(IdempotentOperator.class)
                .find("external", key).get(0).cause()).contains("IllegalStateException"));
        assertThat(seen).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/marking", "/unprotected"})
    void aStrangersPaymentDoesNotHoldAnUnpaidOrder(String path) {
        Runnable pay = () -> IdempotentContext.current().markEffectStart();
        for (App each : List.of(plain, app)) {
            send(each, "/marking", key, () -> {
                send(each, path, App.unique(), path.equals("/marking") ? () -> beforeCompletion(pay) : pay);
                throw new IllegalArgumentException("sold out");
            });
            assertThat(send(each, "/marking", key, () -> seen.add("booked")).statusCode()).isEqualTo(200);
        }
        assertThat(seen).hasSize(2);
    }

    @Test
    void aThreadWithACopyOfTheRequestMarksItsAttempt() {
        send(app, "/marking", key, () -> {
            RequestAttributes request = RequestContextHolder.getRequestAttributes();
            CompletableFuture.runAsync(() -> {
                RequestContextHolder.setRequestAttributes(request);
                IdempotentContext.current().markEffectStart();
            }, task -> new Thread(task).start()).orTimeout(App.PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
            loseReply();
        });
        assertProblem("outcome-unknown", send(app, "/marking", key, () -> { }));
    }

    @Test
    void aWriteWithoutEffectMayFollowTheNamedCommit(CapturedOutput log) {
        TransactionTemplate separate = new TransactionTemplate(app.bean(PlatformTransactionManager.class));
        separate.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
        Runnable work = () -> {
            book(app);
            afterCommit(() -> IdempotentContext.current()
                    .withoutEffect(() -> separate.executeWithoutResult(status -> book(app))));
        };
        assertReplays(send(app, "/marking", key, work), send(app, "/marking", key, work));
        assertThat(rows()).isEqualTo(2);
        assertThat(log).doesNotContain("writes after the commit");
    }

    @Test
    void aDatabaseMethodMayMakeAKeyedCallOnlyAfterItsCommit() {
        Runnable call = () -> {
            ((CallingAttempt) IdempotentContext.current()).beforeKeyedCall("the mailer");
            seen.add("sent");
        };
        assertThat(send(app, "/database", key, () -> {
            book(app);
            publish(app, new BeforeCommit(call));
        }).statusCode()).isEqualTo(500);
        assertThat(send(app, "/database", key, () -> {
            book(app);
            afterCommit(call);
        }).statusCode()).isEqualTo(200);
        assertThat(seen).hasSize(1);
        assertThat(rows()).isOne();
    }

    private static HttpResponse<String> send(App to, String path, String key, Runnable work) {
        WORK.put(key, work);
        return to.post(path, "{}", "Key", key);
    }

    private static void publish(App in, Object event) {
        in.context().publishEvent(event);
    }

    private static void beforeCompletion(Runnable work) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
                work.run();
            }
        });
    }

    private static void afterCommit(Runnable work) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                work.run();
            }
        });
    }

    private static void loseReply() {
        throw new IllegalStateException("the provider did not answer");
    }

    private void book(App in) {
        in.bean(JdbcTemplate.class).update("INSERT INTO booked VALUES (?)", key);
    }

    private int rows() {
        return app.bean(JdbcTemplate.class)
                .queryForObject("SELECT count(*) FROM booked WHERE entry = ?", Integer.class, key);
    }
}
