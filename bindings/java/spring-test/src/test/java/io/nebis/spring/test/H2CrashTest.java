// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.shop.Sales;
import io.nebis.shop.Senders;
import io.nebis.shop.Services;
import io.nebis.shop.Shop;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.test.CrashReport.Verdict;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.util.Assert;

@SpringBootTest(classes = Shop.class)
class H2CrashTest extends EffectMarkCases {
    @Autowired HikariDataSource pool;
    @Autowired Senders senders;

    @AfterEach
    void noThreadOrConnectionIsLeft() {
        await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).until(() -> Thread.getAllStackTraces().keySet()
                .stream().noneMatch(thread -> "nebis-crash-test".equals(thread.getName())));
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    }

    private static void assertCannotJudge(CrashPlan plan, String reason) {
        assertThatThrownBy(plan::run).isInstanceOf(AssertionError.class).hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "bankInTransaction?client=RestTemplate | charges | DOUBLED | fail after POST /charge | does not undo",
        "bankInTransaction?client=WebClient | charges | DOUBLED | die after POST /charge | does not undo",
        "bankInTransaction?client=unseen | charges | DOUBLED | die before commit | does not undo",
        "mailInTransaction | orders mails | DOUBLED | die after Mailer.send() | does not undo",
        "mailOnAnotherThread | orders mails | DOUBLED | die before commit | the loss of @Async tasks",
        "mailAfterCommit | orders mails | LOST | die after commit | after mailAfterCommit() has committed",
        "mailOutside | orders mails | DOUBLED | repeat | also changes in a replay",
        "swallowedError | orders points | LOST | fail before INSERT INTO crash_points | orders=1 points=0",
        "twoTransactions | orders points | STUCK | die after INSERT INTO crash_points | Use one transaction",
        "auditAsEffect | orders | STUCK | fail before insert into crash_orders | leaves the request half done",
        "clockInKey | orders | DOUBLED | repeat | A repeat gets another key",
        "wideKey | orders | LOST | another request | Two different requests have one key",
        "blindResolver | charges | DOUBLED | die after POST /charge | charges=2",
        "retriedTimeout | charges | DOUBLED | fail after POST /charge | charges=2",
        "betweenSteps | orders points charges | DOUBLED | die before POST /charge | outside the steps",
        "sale?passes=id | orders payments | STUCK | die before commit | passes other arguments to pay()",
        "staleEntity | orders parcels | LOST | die after confirm() | orders=1 parcels=0",
        "forgottenRefund | charges parcels | LOST | fail before POST /parcel | charges=1 parcels=0"})
    void findsAMistake(String path, String counters, Verdict verdict, String scenario, String text) {
        CrashReport report = plan(path, counters).run();
        assertThat(scenarios(report, verdict)).as(report.toString()).contains(scenario);
        assertThat(report.toString()).startsWith("Crash test FAILED").contains(text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"seenCharge?client=RestClient | charges",
        "seenCharge?client=RestTemplate | charges", "seenCharge?client=WebClient | charges",
        "seenChargeAboveService | charges", "seenBetweenSteps | points"})
    void anUndeclaredEffectThatNebisSeesIsHeldAndNeverDoubled(String path, String counter) {
        CrashReport report = plan(path, counter).run();
        assertThat(scenarios(report, Verdict.DOUBLED)).as(report.toString()).isEmpty();
        assertThat(scenarios(report, Verdict.OK)).contains("repeat");
        assertThat(Stream.of(Verdict.OPERATOR, Verdict.STUCK).flatMap(verdict -> scenarios(report, verdict).stream()))
                .as(report.toString()).contains("die after POST /charge");
    }

    @ParameterizedTest
    @CsvSource({"audited, orders, die before INSERT INTO crash_audit", "resolved, charges, fail after POST /charge",
        "callersTransaction, orders, die after commit"})
    void passesACorrectMethod(String path, String counters, String scenario) {
        assertThat(scenarios(plan(path, counters).forbidOperator().verify(), Verdict.OK)).contains(scenario);
    }

    @Test
    void theTestLeavesNoRecordOpen() {
        String open = "SELECT count(*) FROM crash_record WHERE status IN (0, 4) AND biz_type LIKE 'saleWithoutKey%'";
        assertThat(scenarios(plan("saleWithoutKey", "orders charges").verify(), Verdict.OPERATOR))
                .contains("die after POST /charge").noneMatch(one -> one.contains("commit"));
        assertThat(jdbc.queryForObject(open, int.class)).isZero();
    }

    @Test
    void aPriceOrAStockThatChangesAfterTheChargeIsFound() {
        CrashPlan plan = plan("sale?passes=price", "orders payments").given(key -> Sales.PRICE.set(5));
        assertThat(plan.verify().toString()).contains("change it in onDeath()");
        CrashReport report = plan.onDeath(key -> Sales.PRICE.set(6)).run();
        assertThat(scenarios(report, Verdict.STUCK)).contains("die after POST /keyed", "die before commit");
        assertThat(report.toString()).contains("passes other arguments to pay()", "LOOKUP");
        assertThat(plan.onDeath(key -> Sales.PRICE.set(0)).run().toString()).contains("an onAbandoned callback");
    }

    @Test
    void aSenderThatGetsASuccessDoesNotRetry() {
        CrashReport report = plan("swallowingWebhook?failureCode=200", "orders").run();
        assertThat(scenarios(report, Verdict.LOST)).contains("fail before commit")
                .noneMatch(one -> one.contains("die"));
        assertThat(report.toString()).contains("its sender gets a success and does not retry");
        assertThat(scenarios(counting(crashTest.of(senders::swallowingListener), "orders").run(), Verdict.LOST))
                .contains("fail before commit");
    }

    @Test
    void whereItCannotTellASuccessItSaysSoUntilTheTestDoes() {
        CrashPlan plan = plan("swallowingWebhook?failureCode=500", "orders");
        assertThat(plan.verify().toString()).contains("Assumed: the client retries", "success()");
        assertThat(plan.success(answer -> answer.body().contains("\"code\":200")).verify().toString())
                .doesNotContain("Assumed");
        assertThat(scenarios(plan.success(answer -> answer.status() == 200).run(), Verdict.LOST)).isNotEmpty();
        assertCannotJudge(plan.success(answer -> false), "success() is false for the clean run");
        assertThat(counting(crashTest.of(key -> senders.acknowledgingListener(key, null)), "orders").verify()
                .toString()).contains("Assumed: the client retries");
    }

    @Test
    void aRetryThatNeverReachesItsRecordMustGetASuccess() {
        CrashReport report = plan("fromDraft?otherwise=expired", "orders").given(Senders.DRAFTS::add).run();
        assertThat(scenarios(report, Verdict.STUCK)).contains("repeat");
        assertThat(report.toString()).contains("The retry never reaches its record");
        plan("fromDraft?otherwise=ok", "orders").given(Senders.DRAFTS::add).verify();
    }

    @ParameterizedTest
    @CsvSource({"none, DOUBLED, DOUBLED", "unlocked, OK, DOUBLED", "conditional, OK, OK"})
    void twoKeysForOneOrderMustHaveOneEffect(String check, Verdict inTurn, Verdict atOnce) {
        CrashPlan plan = plan("invoice?check=" + check, "orders").given(services::audit);
        assertThat(plan.verify().toString()).contains("add twoKeys()");
        CrashReport report = plan.twoKeys((order, key) -> web.perform(post("/invoice?check=" + check)
                .header("Idempotency-Key", key).queryParam("order", order))).run();
        assertThat(scenarios(report, inTurn)).contains("two keys in turn");
        assertThat(scenarios(report, atOnce)).contains("two keys at once");
        assertThat(report.toString()).doesNotContain("add twoKeys()");
    }

    @Test
    void anErrorThatGivesTheBasketBackLetsASecondKeyBuyAgain() {
        Set<String> baskets = ConcurrentHashMap.newKeySet();
        AtomicReference<String> basket = new AtomicReference<>();
        Services.BODY.set(key -> {
            if (!baskets.remove(basket.get())) {
                throw new Shop.Declined();
            }
            try {
                IdempotentContext.current().markEffectStart();
                write();
                mailer.send(key);
            } catch (RuntimeException failure) {
                baskets.add(basket.get());
                throw failure;
            }
        });
        CrashReport report = counting(crashTest.of(payments::run), "points").given(key -> {
            basket.set(key);
            baskets.add(key);
        }).twoKeys().run();
        assertThat(scenarios(report, Verdict.OK)).contains("two keys in turn", "two keys at once");
        assertThat(scenarios(report, Verdict.DOUBLED)).contains("fail before Mailer.send(), then a second key");
        assertThat(report.notes()).anyMatch(note -> note.contains("retries inside Mailer.send()"));
    }

    @Test
    void twoWaysOfCompletingOneOrderMustHaveOneEffect() {
        CrashPlan plan = running(services::save);
        assertThat(plan.verify().toString()).contains("add twoWays()");
        CrashReport report = plan.twoWays(services::place).run();
        assertThat(scenarios(report, Verdict.DOUBLED))
                .contains("the other way first", "the other way second", "both ways at once");
        assertThat(report.toString()).contains("Each method has its own records").doesNotContain("add twoWays()");
        assertThat(scenarios(plan.twoWays(services::run).verify(), Verdict.OK))
                .contains("fail before commit, then the other way");
        assertCannotJudge(plan.twoWays(order -> { }), "must complete the order by itself");
    }

    @Test
    void aRepeatableEffectMayBeDoubledButNotLost() {
        plan("mailInTransaction", "orders").repeatableEffect("mails", mailer.sent::size).forbidOperator().verify();
        assertThat(scenarios(plan("mailAfterCommit", "orders").repeatableEffect("mails", mailer.sent::size).run(),
                Verdict.LOST)).contains("die after commit");
    }

    @Test
    void theSecondKeyMustNameThePreparedOrder() {
        assertCannotJudge(plan("invoice?check=conditional", "orders").given(services::audit).twoKeys(),
                "use twoKeys((order, key)");
        AtomicReference<String> invoice = new AtomicReference<>();
        counting(crashTest.of(key -> web.perform(post("/invoice?check=conditional").header("Idempotency-Key", key)
                .queryParam("order", invoice.get()))), "orders").given(key -> {
                    invoice.set(key);
                    services.audit(key);
                }).twoKeys().verify();
    }

    @Test
    void theRecordOfAVisitorsSessionDiesToo() {
        CrashPlan plan = crashTest.of(key -> web.perform(post("/form").queryParam("order", key)
                .header("Cookie", "JSESSIONID=visitor")));
        assertThat(counting(plan, "orders").forbidOperator().verify().toString()).contains("after the window");
        assertThat(jdbc.queryForList("SELECT biz_type FROM crash_record", String.class)).contains("form.sessions");
    }

    @Test
    void listsThePointsThatNeedAnOperatorAndCanForbidThem() {
        CrashPlan plan = plan("unresolved?client=unseen", "charges");
        assertThat(plan.verify().toString()).containsPattern("OPERATOR +fail at the return of unresolved")
                .contains("Not seen: the outside call of unresolved()", "add anotherUser()", "add refusal()");
        assertThatThrownBy(plan.forbidOperator()::verify).hasMessageContaining("OPERATOR");
    }

    @ParameterizedTest
    @CsvSource({"rows, OK", "sharedKey, LOST"})
    void anotherUserNeedsTheirOwnEffects(String path, Verdict verdict) {
        CrashPlan plan = plan(path, "orders")
                .anotherUser(key -> web.perform(request(path, key).principal(() -> "second")));
        assertThat(scenarios(plan.run(), verdict)).contains("another user");
    }

    @ParameterizedTest
    @CsvSource({"envelope, OK", "refusalAsSuccess, LOST"})
    void aRefusalMustNotBeReplayed(String path, Verdict verdict) {
        CrashPlan plan = plan(path, "orders")
                .refusal(key -> Services.SOLD_OUT.set(true), key -> Services.SOLD_OUT.set(false));
        assertThat(scenarios(plan.run(), verdict)).contains("refused, then allowed");
    }

    @Test
    void anOptionalEffectMayBeLostButNotDoubled() {
        plan("mailAfterCommit", "orders").optionalEffect("mails", mailer.sent::size).verify();
        assertThat(plan("mailInTransaction", "orders").optionalEffect("mails", mailer.sent::size).run().passed())
                .isFalse();
    }

    @Test
    void aDeathRunsNoCatchBlockAndACounterMayFallByAFraction() {
        AtomicInteger cents = new AtomicInteger();
        CrashReport report = running(order -> {
            cents.addAndGet(-10);
            try {
                services.save(crashTest.call("quote", () -> order));
            } catch (Throwable failure) {
                cents.addAndGet(10);
                throw failure;
            }
        }).effect("balance", () -> cents.get() / 100.0).run();
        assertThat(scenarios(report, Verdict.OK)).contains("fail before quote");
        assertThat(scenarios(report, Verdict.DOUBLED)).contains("die before quote");
        assertThat(report.toString()).contains("balance=-0.2");
    }

    @Test
    void explainsAMonitorThatADeadAttemptHoldsAndReleasesIt() {
        Object monitor = new Object();
        CrashPlan plan = counting(crashTest.of(key -> {
            synchronized (monitor) {
                services.place(key);
            }
        }), "orders");
        assertThatThrownBy(plan::verify).hasMessageContainingAll("LOCKED", "the Java lock at H2CrashTest.java:");
        assertThat(plan.allowJavaLocks().verify().toString()).contains("Weaker evidence");
    }

    @Test
    void explainsALockForWhichTheRetryDoesNotWait() {
        Lock lock = new ReentrantLock();
        CrashPlan plan = running(order -> {
            Assert.state(lock.tryLock(), "busy");
            try {
                services.save(crashTest.call("quote", () -> order));
            } finally {
                lock.unlock();
            }
        });
        assertThat(scenarios(plan.run(), Verdict.LOCKED)).containsExactly("die before quote");
    }

    @Test
    void triesOnlyTheEndsOfALoop() {
        CrashReport report = running(order -> IntStream.range(0, 50).forEach(round -> services.save(order))).verify();
        assertThat(scenarios(report, Verdict.OK)).filteredOn(one -> one.startsWith("die before insert")).hasSize(3)
                .contains("die before insert into crash_orders #50");
        assertThat(report.toString()).contains("Not tried: the rounds of a loop");
    }

    @Test
    void theRequestHasTheTestsLoginKeysAndPreparation() {
        Set<String> prepared = ConcurrentHashMap.newKeySet();
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("buyer", "", "USER"));
        try {
            running(order -> {
                assertThat(SecurityContextHolder.getContext().getAuthentication().getName()).isEqualTo("buyer");
                assertThat(order).startsWith("order-").isIn(prepared);
                services.save(order);
            }).keys(() -> "order-" + prepared.size()).given(prepared::add).verify();
        } finally {
            SecurityContextHolder.clearContext();
        }
    }

    @Test
    void neverPassesForLackOfEvidence() {
        assertCannotJudge(crashTest.of(services::place), "it has no counter");
        assertCannotJudge(counting(crashTest.of(services::save), "orders"), "no protected method ran");
        assertCannotJudge(plan("missing", "orders"), "404");
        assertCannotJudge(plan("rows", "orders charges"), "'charges' did not change");
        assertCannotJudge(plan("rows", "orders").unchanged("points", () -> count("points", "%")), "'points' changed");
        assertCannotJudge(crashTest.of(services::place).unchanged("zero", () -> null), "no counter changed");
        assertCannotJudge(plan("rows", "typo"), "the counter 'typo' threw");
        assertCannotJudge(plan("rows", "orders").refusal(key -> { }, key -> { }), "cause a refusal");
        assertCannotJudge(plan("rows", "orders").anotherUser(key -> { }), "anotherUser()");
        assertCannotJudge(running(order -> Assert.state(false, "broken")), "the clean run failed");
        plan("rows", "orders").unchanged("mails", mailer.sent::size).verify();
    }

    @Test
    void aStockThatRunsOutIsNotReportedAsALoss() {
        long limit = count("orders", "%") + 5;
        assertCannotJudge(running(order -> {
            Assert.state(count("orders", "%") < limit, "sold out");
            services.save(order);
        }), "Restore what each request uses up in given()");
    }

    @Test
    void refusesWhatItDoesNotSupport() {
        assertCannotJudge(counting(crashTest.of(key -> services.placeLater(key).block()), "orders"), "returns a Mono");
        assertCannotJudge(counting(crashTest.of(key -> CompletableFuture.runAsync(() -> services.place(key),
                task -> new Thread(task).start()).join()), "orders"), "place() ran on another thread");
        transactions.executeWithoutResult(open -> assertCannotJudge(plan("rows", "orders"), "Remove @Transactional"));
    }

    @Test
    void aRequestThatHangsFailsTheTest() {
        CountDownLatch never = new CountDownLatch(1);
        assertCannotJudge(counting(crashTest.of(key -> never.await()), "orders").timeout(Duration.ofMillis(200)),
                "did not end within 200 ms");
        never.countDown();
    }

    @Test
    void aClientThatIsRefusedTakesANewKey() {
        CrashReport open = plan("caughtSale?thenGrants=false", "orders payments").run();
        assertThat(scenarios(open, Verdict.DOUBLED)).noneMatch(one -> one.startsWith("fail after POST /keyed"));
        assertThat(scenarios(open, Verdict.OK)).contains("fail after POST /keyed");

        CrashReport ended = plan("caughtSale?thenGrants=true", "orders payments").run();
        assertThat(scenarios(ended, Verdict.DOUBLED)).contains("fail before INSERT INTO crash_points, then a new key");
        assertThat(ended.toString()).contains("The client is refused although an effect stands");
    }

    @Test
    void theRowThatAReplayWouldLoseIsReported() {
        CrashReport report = plan("loggedSale", "orders charges points").run();
        assertThat(scenarios(report, Verdict.STUCK)).contains("die before commit");
        assertThat(report.toString()).contains("A row of payAndLog() rolls back with its request");
    }
}
