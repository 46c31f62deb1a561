// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.jni.Certainty;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.IdempotentKey;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.IdempotentTokenService;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;
import org.springframework.validation.annotation.Validated;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The original design's annotations and settings on MySQL: controllers above transactional services. */
@ExtendWith(OutputCaptureExtension.class)
class OriginalDesignTest {
    private static final AtomicLong IDS = new AtomicLong(System.currentTimeMillis());
    private static final AtomicInteger CHARGES = new AtomicInteger();
    private static final Envelope OK = new Envelope(200);
    private static volatile Supplier<Envelope> work;
    private static App app;
    private static Bookings bookings;
    private static JdbcTemplate jdbc;
    private static String startLog;

    private final String key = App.unique();
    private final long id = IDS.incrementAndGet();

    public record Envelope(int code) { }

    public record Purchase(long orderId, long userId) { }

    @RestController
    static class Orders {
        @PostMapping("/content")
        @Idempotent(bizType = "designContent")
        public Envelope content(@RequestBody @Validated Purchase request) {
            return work.get();
        }

        @PostMapping("/parameter")
        @Idempotent(bizType = "designParameter")
        public Envelope parameter(@RequestBody @Validated Purchase request, @IdempotentKey("orderId") Long orderId) {
            return work.get();
        }

        @PostMapping("/expression")
        @Idempotent(bizType = "designExpression", keyExpression = "#request.orderId + ':' + #request.userId")
        public Envelope expression(@RequestBody @Validated Purchase request) {
            return work.get();
        }

        @PostMapping("/token")
        @Idempotent(bizType = "designToken", keyFromHeader = "X-Idempotent-Token")
        public Envelope token(@RequestBody @Validated Purchase request) {
            return work.get();
        }

        @PostMapping("/external")
        @Idempotent(bizType = "designExternal", effects = "external")
        public Envelope external() {
            return work.get();
        }

        @PostMapping("/restored")
        @Idempotent(bizType = "designRestored", effects = "external")
        public Envelope restored() {
            return work.get();
        }

        @PostMapping("/late")
        @Idempotent(bizType = "designLate", effects = "external", marksEffectStart = true)
        public Envelope late(@RequestBody Purchase request) {
            return work.get();
        }

        @PostMapping("/steps")
        @Idempotent(bizType = "designSteps", keyFromHeader = "Idempotency-Key", steps = "reserve")
        public Envelope steps(@RequestBody Purchase request) {
            return work.get();
        }

        @PostMapping("/logged")
        @Idempotent(bizType = "designLogged")
        public Envelope logged() {
            return work.get();
        }

        @ExceptionHandler({DataAccessException.class, IllegalStateException.class})
        public ResponseEntity<String> explain(RuntimeException failure) {
            return ResponseEntity.status(500).body(failure.getMessage());
        }
    }

    static class Bookings {
        @Transactional
        public Envelope book(String seat) {
            jdbc.update("INSERT INTO design_bookings (seat) VALUES (?)", seat);
            return OK;
        }

        @Transactional
        public Envelope bookIfFree(String seat) {
            return rows(seat) == 0 ? book(seat) : new Envelope(409);
        }

        @Transactional
        public void receive(String event) {
            jdbc.update("INSERT INTO design_bookings VALUES (?, ?)", event, event);
        }

        @Transactional
        @IdempotentStep(value = "reserve", failureExpression = "none")
        public Envelope reserve(String seat, boolean isFree) {
            book(seat);
            Assert.state(isFree, "the seat is taken");
            return OK;
        }
    }

    @Aspect
    static class FailureLog {
        @Around("execution(* io.nebis.applications.OriginalDesignTest.Orders.logged())")
        public Object log(ProceedingJoinPoint call) throws Throwable {
            try {
                return call.proceed();
            } catch (IllegalStateException failure) {
                bookings.book(failure.getMessage());
                throw failure;
            }
        }
    }

    static class RetryArithmetic implements IdempotentExceptionClassifier {
        @Override
        public boolean isRetryable(Throwable failure) {
            return failure instanceof ArithmeticException;
        }

        @Override
        public Certainty classify(Throwable failure) {
            return isRetryable(failure) ? Certainty.NOT_EXECUTED : Certainty.UNLISTED;
        }
    }

    @BeforeAll
    static void start(CapturedOutput output) {
        app = App.start(List.of(Orders.class, Bookings.class, FailureLog.class, RetryArithmetic.class),
                "nebis.idempotent.scope=caller",
                "spring.config.name=original-design", "spring.datasource.url=" + App.MYSQL,
                "nebis.idempotent.effects=database",
                "nebis.idempotent.failure-expression=#result.code != 200", "nebis.idempotent.budget-millis=5s",
                "nebis.idempotent.operations.designRestored.retryable-exceptions="
                        + DataAccessException.class.getName());
        startLog = output.getAll();
        bookings = app.bean(Bookings.class);
        jdbc = app.bean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS design_bookings (seat VARCHAR(64), event VARCHAR(64) UNIQUE)");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private static int rows(String seat) {
        return jdbc.queryForObject("SELECT count(*) FROM design_bookings WHERE seat = ?", Integer.class, seat);
    }

    private HttpResponse<String> post(String path, int user) {
        return app.post(path, "{'orderId':" + id + ",'userId':" + user + "}", "Idempotency-Key", key);
    }

    private static void failAfter(Runnable effect, RuntimeException failure) {
        work = () -> {
            effect.run();
            throw failure;
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"/content", "/parameter", "/expression", "/token"})
    void eachKindOfKeyRetriesAListedFailureAndReplaysTheOrder(String path) {
        String token = app.bean(IdempotentTokenService.class).createToken();
        Supplier<HttpResponse<String>> send = () -> app.post(path + "?orderId=" + id,
                "{'orderId':" + id + ",'userId':1}", "X-Idempotent-Token", token);
        failAfter(() -> { }, new CannotAcquireLockException("locked"));
        assertThat(send.get().body()).isEqualTo("locked");
        work = () -> bookings.book(key);
        App.assertReplays(send.get(), send.get());
        assertThat(rows(key)).isOne();
    }

    @ParameterizedTest
    @CsvSource({"/external, true, 1", "/external, false, 1", "/restored, true, 2", "/restored, false, 1"})
    void onlyAnOperationsOwnRuleFreesItsKeyAfterACharge(String path, boolean isListed, int charges) {
        CHARGES.set(0);
        failAfter(CHARGES::incrementAndGet,
                isListed ? new CannotAcquireLockException("locked") : new ArithmeticException());
        post(path, 1);
        post(path, 1);
        assertThat(CHARGES).hasValue(charges);
    }

    @Test
    void theGeneralListDoesNotRepeatACommittedRow() {
        failAfter(() -> bookings.book(key), new CannotAcquireLockException("locked"));
        App.assertProblem("outcome-unknown", post("/content", 1));
        assertThat(post("/content", 1).statusCode()).as("the half-done request is held").isEqualTo(409);
        assertThat(rows(key)).isOne();
    }

    @Test
    void theStartNamesTheMethodsThatLoseTheListAndTheLineThatRestoresIt() {
        assertThat(startLog).containsPattern("frees no key of these methods.*Orders.external\\(\\).*"
                + "operations.designContent.retryable-exceptions=org.springframework.dao.DataAccessException");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/content", "/late", "/steps"})
    void aReturnedFailureWithoutAnEffectFreesTheKeyForACorrectedRequest(String path) {
        work = () -> new Envelope(409);
        assertThat(post(path, 1).body()).isEqualTo("{\"code\":409}");
        work = () -> OK;
        assertThat(post(path, 2).body()).isEqualTo("{\"code\":200}");
    }

    @Test
    void aReturnedFailureAfterAStepIsReplayed() {
        work = () -> new Envelope(bookings.reserve(key, true).code() + 1);
        App.assertReplays(post("/steps", 1), post("/steps", 1));
        assertThat(rows(key)).isOne();
    }

    @Test
    void aFirstStepThatRollsBackShowsItsErrorAndAllowsACorrection() {
        work = () -> bookings.reserve(key, false);
        assertThat(post("/steps", 1).body()).isEqualTo("the seat is taken");
        work = () -> bookings.reserve(key, true);
        assertThat(post("/steps", 2).statusCode()).isEqualTo(200);
        assertThat(rows(key)).isOne();
    }

    @Test
    void aLockAroundTheServiceStillCoversItsCommit() {
        work = () -> {
            synchronized (this) {
                return bookings.bookIfFree(key);
            }
        };
        var sent = Stream.generate(() -> app.send("/logged", "{}", "Idempotency-Key", App.unique())).limit(4).toList();
        assertThat(sent.stream().map(response -> response.join().body())).containsOnlyOnce("{\"code\":200}");
        assertThat(rows(key)).isOne();
    }

    @Test
    void anAspectsLogOfAFailureIsKeptAndIsNoEffect() {
        failAfter(() -> { }, new IllegalStateException(key));
        post("/logged", 1);
        assertThat(rows(key)).isOne();
        work = () -> OK;
        assertThat(post("/logged", 1).statusCode()).isEqualTo(200);
    }

    @Test
    void aControllerCanCatchItsServicesDuplicate() {
        bookings.receive(key);
        work = () -> {
            assertThatThrownBy(() -> bookings.receive(key)).isInstanceOf(DuplicateKeyException.class);
            return OK;
        };
        assertThat(post("/content", 1).body()).isEqualTo("{\"code\":200}");
    }
}
