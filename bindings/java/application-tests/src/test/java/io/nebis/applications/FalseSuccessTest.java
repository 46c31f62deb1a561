// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.Idempotent;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.annotation.Order;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.retry.support.RetryTemplate;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** No caller is told of a success for work that was not done. */
@ExtendWith(OutputCaptureExtension.class)
class FalseSuccessTest {
    private static final String KEY = "Idempotency-Key";
    private static final AtomicInteger FAILURES = new AtomicInteger();
    private static App app;

    private final String line = App.unique();

    static class Lines {
        @Autowired JdbcTemplate jdbc;

        @Transactional
        @Idempotent(bizType = "byHeader", keyFromHeader = KEY)
        public int byHeader(String line) {
            int added = add(line);
            Assert.state(FAILURES.getAndUpdate(left -> Math.max(0, left - 1)) == 0, "conflict");
            return added;
        }

        @Transactional
        @Idempotent(bizType = "byWindow", window = "1h")
        public int byWindow(String line) {
            return add(line);
        }

        @Transactional
        @Idempotent(bizType = "byWindowAndKey", window = "1h", keyExpression = "#line", scope = "public")
        public int byWindowAndKey(String line) {
            return add(line);
        }

        @Transactional
        @Idempotent(bizType = "byNumber", keyExpression = "#line", scope = "public")
        public int byNumber(String line) {
            return add(line);
        }

        @Transactional
        @Idempotent(bizType = "repeated", keyFromHeader = KEY)
        public int repeated(String line) {
            return add(line);
        }

        @Idempotent(bizType = "onAnotherThread", keyExpression = "#line", scope = "public")
        public int onAnotherThread(String line) {
            return CompletableFuture.supplyAsync(() -> add(line)).join();
        }

        @Idempotent(bizType = "twoCommits", keyExpression = "#line", scope = "public")
        public int twoCommits(String line) {
            return add(line) + add(line);
        }

        @Idempotent(bizType = "timesOut", keyExpression = "#line", scope = "public")
        public int timesOut(String line) {
            add(line);
            throw new QueryTimeoutException("Redis command timed out");
        }

        @Retryable(backoff = @Backoff(1))
        @Transactional
        @Idempotent(bizType = "retriedAtomic", keyFromHeader = KEY)
        public int retriedAtomic(String line) {
            return addAndFail(line);
        }

        @Retryable(backoff = @Backoff(1))
        @Transactional
        public int retriedNamed(String line) {
            return addAndFail(line);
        }

        private int addAndFail(String line) {
            int added = add(line);
            Assert.state(FAILURES.getAndUpdate(left -> Math.max(0, left - 1)) == 0, "conflict");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    throw new IllegalStateException("the mail server is busy");
                }
            });
            return added;
        }

        private int add(String line) {
            return jdbc.update("INSERT INTO false_success_lines VALUES (?)", line);
        }
    }

    @Aspect
    @Order(1)
    static class RetryAdvice {
        @Around("execution(* repeated(..))")
        Object twice(ProceedingJoinPoint call) throws Throwable {
            call.proceed();
            return call.proceed();
        }
    }

    @EnableRetry
    @RestController
    static class Orders {
        @Autowired Lines lines;
        @Autowired TransactionTemplate transactions;

        @PostMapping("/lines/{method}")
        public int book(@PathVariable String method, @RequestBody List<String> all) {
            return all.stream().mapToInt(line -> ReflectionTestUtils.<Integer>invokeMethod(lines, method, line)).sum();
        }

        @PostMapping("/retriedNamed")
        @Idempotent(bizType = "retriedNamed", keyFromHeader = KEY, commitsIn = "Lines.retriedNamed")
        public int retriedNamed(@RequestBody String line) {
            return lines.retriedNamed(line);
        }

        @PostMapping("/afterFailure")
        public int afterFailure(@RequestBody String line) {
            try {
                return lines.byHeader(line);
            } catch (IllegalStateException conflict) {
                return lines.byHeader(line);
            }
        }

        @PostMapping("/afterRollback")
        public int afterRollback(@RequestBody String line) {
            transactions.executeWithoutResult(open -> {
                lines.byHeader(line);
                open.setRollbackOnly();
            });
            return lines.byHeader(line);
        }

        @PostMapping("/inTransaction")
        public int inTransaction(@RequestBody String line) {
            return transactions.execute(open -> lines.byWindow(line) + lines.byWindow(line));
        }

        @PostMapping("/springRetry")
        public int springRetry(@RequestBody String line) {
            return RetryTemplate.builder().noBackoff().build().execute(round -> {
                int added = lines.byHeader(line);
                Assert.state(round.getRetryCount() > 0, "the mail server is busy");
                return added;
            });
        }

        @PostMapping("/form")
        @Idempotent(bizType = "windowedForm", window = "1h")
        public String form(@RequestBody String line) {
            return App.unique();
        }

        @PostMapping("/captcha")
        public void captcha(HttpSession session, @RequestBody boolean fills) {
            session.setAttribute(fills ? "captcha" : "org.springframework.locale", "1");
        }

        @PostMapping("/contact")
        @Idempotent(bizType = "contact", window = "1h")
        public String contact(HttpServletRequest request, @RequestParam String change, @RequestBody String text) {
            switch (change) {
                case "empty" -> request.getSession().removeAttribute("captcha");
                case "end" -> request.getSession().invalidate();
                default -> request.getSession().setAttribute("sent", text);
            }
            return App.unique();
        }
    }

    @BeforeAll
    static void start() {
        app = App.start(List.of(Lines.class, RetryAdvice.class, Orders.class), "nebis.idempotent.effects=database",
                App.NO_FAILURES, "spring.web.error.include-message=always");
        app.bean(JdbcTemplate.class).execute("CREATE TABLE false_success_lines (line text)");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private int rows() {
        return app.bean(JdbcTemplate.class)
                .queryForObject("SELECT count(*) FROM false_success_lines WHERE line ^@ ?", Integer.class, line);
    }

    private HttpResponse<String> book(String method, String... all) {
        return app.post("/lines/" + method, "['" + String.join("','", all) + "']", KEY, line);
    }

    @ParameterizedTest
    @ValueSource(strings = {"byHeader", "byWindow", "byWindowAndKey"})
    void aSecondCallInOneRequestIsRefusedAlsoInItsRetry(String method) {
        for (int sent = 0; sent < 2; sent++) {
            HttpResponse<String> response = book(method, line, line);
            assertProblem("duplicate", response);
            assertThat(response.body()).contains("The first call's result stands", "keyExpression");
        }
        assertThat(rows()).isOne();
    }

    @Test
    void otherContentIsASecondCallOnlyUnderAHeaderKey() {
        assertThat(book("byHeader", line, line + "b").body()).contains("The first call's result stands");
        assertThat(book("byWindow", line + "c", line + "d").body()).isEqualTo("2");
        assertThat(rows()).isEqualTo(3);
    }

    @Test
    void aSecondCallInTheCallersTransactionDoesNotWaitForItself() {
        HttpResponse<String> response = app.post("/inTransaction", line);
        assertThat(response.statusCode() + response.body()).startsWith("500").contains("twice with the same key");
        assertThat(rows()).isZero();
    }

    @Test
    void aSecondCallWithABusinessKeyIsReplayed() {
        assertThat(book("byNumber", line, line).body()).isEqualTo("2");
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"afterFailure", "afterRollback", "springRetry"})
    void aRetryWithinTheRequestSucceeds(String path) {
        FAILURES.set("afterFailure".equals(path) ? 1 : 0);
        assertThat(app.post("/" + path, line, KEY, line).body()).isEqualTo("1");
        assertThat(rows()).isOne();
    }

    @Test
    void retryAdviceOnTheMethodGetsTheReplay() {
        assertThat(book("repeated", line).body()).isEqualTo("1");
        assertThat(rows()).isOne();
    }

    @Test
    void aWindowRefusesALateRepeatUnlessItHasTheClientsKey() {
        HttpResponse<String> keyed = app.post("/form", line, KEY, line);
        book("byWindowAndKey", line);
        assertThat(app.post("/form", line).statusCode()).isEqualTo(200);
        await().atMost(App.PATIENCE).until(() -> app.post("/form", line).statusCode() == 409);
        assertProblem("duplicate", app.post("/form", line));
        assertProblem("duplicate", book("byWindowAndKey", line));
        assertReplays(keyed, app.post("/form", line, KEY, line));
    }

    @ParameterizedTest
    @ValueSource(strings = {"empty", "end", "fill"})
    void aFormThatChangesItsSessionIsStillFromTheSameSender(String change) {
        String cookie = app.post("/captcha", String.valueOf(!"fill".equals(change))).headers()
                .firstValue("Set-Cookie").orElseThrow().split(";")[0];
        HttpResponse<String> first = app.post("/contact?change=" + change, line, "Cookie", cookie);
        assertReplays(first, app.post("/contact?change=" + change, line, "Cookie", cookie));
        assertProblem("other-credential", app.post("/contact?change=" + change, line, "Cookie", "JSESSIONID=other"));
    }

    @Test
    void twentySuccessesWithoutAVisibleWriteDrawOneWarning(CapturedOutput log) {
        String warning = "successes wrote nothing that Nebis could see";
        IntStream.range(0, 19).forEach(call -> app.bean(Lines.class).onAnotherThread(line + call));
        IntStream.range(0, 25).forEach(call -> app.bean(Lines.class).byNumber(line + call));
        assertThat(log).doesNotContain(warning);
        IntStream.range(19, 45).forEach(call -> app.bean(Lines.class).onAnotherThread(line + call));
        assertThat(log).containsOnlyOnce(warning).contains("'onAnotherThread'");
    }

    @Test
    void aSecondCommitAndATimeoutAfterACommitDrawWarnings(CapturedOutput log) {
        book("twoCommits", line, line + "b");
        assertThat(log).containsOnlyOnce("'twoCommits' has a second commit");
        book("timesOut", line);
        assertThat(log).contains("'timesOut' has met a temporary exception after a commit", "commitsIn");
    }

    @Test
    void retryAdviceRepeatsARollbackButNotACommit() {
        FAILURES.set(1);
        assertThat(app.post("/lines/retriedAtomic", "['" + line + "']", KEY, line).body()).isEqualTo("1");
        FAILURES.set(1);
        App.assertProblem("done-not-stored", app.post("/retriedNamed", line, KEY, line));
        assertThat(app.bean(JdbcTemplate.class).queryForList("SELECT * FROM false_success_lines", String.class))
                .filteredOn(line::equals).hasSize(2);
    }
}
