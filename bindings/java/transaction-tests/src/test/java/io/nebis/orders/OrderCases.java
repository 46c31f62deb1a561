// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.AbandonedAction;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import java.io.IOException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** A method that saves an order and charges a card in one transaction. These cases run on every database. */
@ExtendWith(OutputCaptureExtension.class)
abstract class OrderCases extends Fixture {
    OrderCases(String url, boolean jpa, String connections) {
        super(url, jpa, connections);
    }

    private static String rollBack(String value) {
        TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        return value;
    }

    private void loseTheBanksReply() {
        Bank.AFTER_CHARGE.set(() -> {
            throw new IOException("no reply");
        });
    }

    private String refuseTheCommit() {
        dataSource.onNextCommit(connection -> {
            connection.rollback();
            throw new SQLTransactionRollbackException("a deadlock", "40001");
        });
        return "placed";
    }

    private void settleTheCharge() {
        operator.settle(operator.held(null).entries().stream().filter(held -> "order.charge".equals(held.bizType()))
                .findFirst().orElseThrow(), Finding.happened("payment-" + key), "test", "on the statement");
    }

    void askTheCallback() {
        operator.ask(operator.unfinished(null).entries().get(0), "test", "no retry has come");
        await().atMost(Duration.ofMinutes(2)).until(() -> outside.queryForObject(
                "SELECT count(*) FROM step_record WHERE status IN (0, 4)", int.class) == 0);
    }

    @Test
    void anOrderIsPaidAndBookedOnce() throws Exception {
        assertFinishes(this::place);
    }

    @Test
    void fortyRequestsShareAPoolOfTen() throws Exception {
        CountDownLatch poolIsExhausted = new CountDownLatch(10);
        Orders.body = order -> {
            poolIsExhausted.countDown();
            assertThat(poolIsExhausted.await(2, TimeUnit.MINUTES)).isTrue();
            return saveAndPay(order);
        };
        List<String> keys = Stream.generate(() -> UUID.randomUUID().toString()).limit(40).toList();
        ExecutorService threads = Executors.newFixedThreadPool(keys.size());
        try {
            for (Future<String> payment : threads.invokeAll(
                    keys.stream().<Callable<String>>map(order -> () -> orders.place(order, "cart")).toList())) {
                assertThat(payment.get()).startsWith("payment-");
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(keys).allMatch(order -> rows(order) == 1 && Bank.charges(order) == 1);
        assertThat(listed()).isZero();
    }

    @Test
    void anExceptionAfterTheChargeLeavesTheOrderToTheRetry() throws Exception {
        interrupt(this::place);
        failAfterTheCharge(new IOException("Spring would commit after this"));
        assertThatThrownBy(this::place).isInstanceOf(IOException.class);
        assertOpen(1);
        assertFinishes(this::place);
    }

    @Test
    void aFinalExceptionAfterTheChargeListsIt() {
        failAfterTheCharge(new Orders.SoldOut());
        assertThatThrownBy(this::place).isInstanceOf(Orders.SoldOut.class);
        assertThatThrownBy(this::place).isInstanceOf(Orders.SoldOut.class);
        assertState(0, 1, 1);
        assertThat(operator.unfinished(null).entries()).isEmpty();
    }

    @Test
    void aFailureThatCommitsAfterTheChargeListsIt() throws Exception {
        afterTheCharge(() -> "refused");
        assertThat(List.of(place(), place())).containsOnly("refused");
        assertState(1, 1, 1);

        reset();
        failAfterTheCharge(new IllegalStateException("noRollbackFor names this"));
        assertThatThrownBy(() -> orders.placeOnItsOwn(key)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> orders.placeOnItsOwn(key)).isInstanceOf(IllegalStateException.class);
        assertState(1, 1, 1);
    }

    @Test
    void aFailureBeforeTheChargeFreesTheKeyUnlessItsRowsCommit() throws Exception {
        for (RuntimeException failure : List.of(new UnsupportedOperationException(), new QueryTimeoutException(""))) {
            Orders.body = order -> {
                save(order);
                throw failure;
            };
            assertThatThrownBy(this::place).isSameAs(failure);
        }
        Orders.body = order -> jdbc.update("DELETE FROM step_orders WHERE id = 'none'") == 0 ? "refused" : "";
        assertThat(place()).isEqualTo("refused");
        Orders.body = order -> {
            save(order);
            return rollBack("rolled back");
        };
        assertThat(orders.place(key, "a corrected cart")).isEqualTo("rolled back");
        Orders.body = order -> {
            save(order);
            IdempotentContext.current().markNotExecuted();
            return "not executed";
        };
        assertThat(place()).isEqualTo("not executed");
        assertState(0, 0, 0);

        Orders.body = order -> {
            save(order);
            return "refused";
        };
        assertThat(List.of(place(), place())).containsOnly("refused");
        assertState(1, 0, 0);
    }

    @Test
    void aCheckedRefusalCommitsItsRowsOnce() {
        Orders.body = order -> {
            save(order);
            return bank.charge(order, Bank.NO_FUNDS);
        };
        assertThatThrownBy(this::place).isInstanceOf(Bank.Declined.class);
        assertThatThrownBy(this::place).isInstanceOf(Bank.Declined.class);
        assertProblem("mismatch", () -> orders.place(key, "another card"));
        assertState(1, 0, 0);
    }

    @Test
    void aValueAfterARollbackIsNoSuccess() throws Exception {
        afterTheCharge(() -> rollBack("placed"));
        assertProblem("unfinished", this::place);
        assertOpen(1);
        assertFinishes(this::place);
    }

    @Test
    void aValueAfterARefundAndARollbackIsFinal() throws Exception {
        afterTheCharge(() -> {
            bank.refund(key);
            return rollBack("refused");
        });
        assertThat(List.of(place(), place())).containsOnly("refused");
        assertState(0, 1, 0);
    }

    @Test
    void aRetryWithAnotherIdIsStopped() {
        interrupt(this::place);
        Orders.body = order -> {
            save(order);
            return bank.charge(order, "another id");
        };
        assertProblem("stopped", this::place);
        assertOpen(1);
    }

    @Test
    void aLookupKeepsTheIdOfTheFirstAttempt() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        Orders.body = order -> {
            Consumer<String> row = save(order);
            String payment = bank.charge(order, bank.number());
            row.accept(payment);
            return runs.incrementAndGet() == 1 ? rollBack(payment) : payment;
        };
        assertProblem("unfinished", this::place);
        assertFinishes(this::place);
    }

    @Test
    void aRetryThatSkipsTheStepCommitsNothing() throws Exception {
        interrupt(this::place);
        Orders.body = order -> {
            save(order);
            return "for free";
        };
        assertProblem("stopped", this::place);
        assertProblem("stopped", this::place);
        assertOpen(1);
        Orders.body = this::saveAndPay;
        assertFinishes(this::place);
    }

    @Test
    void aSwallowedLostReplyCommitsNothingUntilTheStepIsSettled() throws Exception {
        loseTheBanksReply();
        Orders.body = order -> {
            try {
                return saveAndPay(order);
            } catch (IOException | IdempotentException swallowed) {
                return "pending";
            }
        };
        assertProblem("outcome-unknown", this::place);
        assertProblem("outcome-unknown", this::place);
        assertState(0, 1, 2);
        settleTheCharge();
        assertFinishes(this::place);
    }

    @Test
    void aLostReplyRollsBackAlthoughItsExceptionIsChecked() throws Exception {
        loseTheBanksReply();
        assertThatThrownBy(this::place).isInstanceOf(IOException.class);
        assertState(0, 1, 2);
        settleTheCharge();
        assertFinishes(this::place);
    }

    @Test
    void aCorrectedRequestCannotUseTheCharge() {
        interrupt(this::place);
        assertProblem("mismatch", () -> orders.place(key, "a larger cart"));
        assertOpen(1);
    }

    @Test
    void aRefusedCommitLeavesTheOrderToTheRetry() throws Exception {
        Orders.body = order -> {
            save(order);
            return refuseTheCommit();
        };
        assertThatThrownBy(this::place).hasRootCauseMessage("a deadlock");
        assertState(0, 0, 0);
        afterTheCharge(this::refuseTheCommit);
        assertThatThrownBy(this::place).hasRootCauseMessage("a deadlock");
        assertOpen(1);
        assertFinishes(this::place);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRecordShowsWhetherALostCommitHasHappened(boolean hasCommitted) throws Exception {
        afterTheCharge(() -> {
            dataSource.loseNextCommit(hasCommitted);
            return "payment-" + key;
        });
        if (!hasCommitted) {
            assertProblem("unfinished", this::place);
            assertOpen(1);
        }
        assertFinishes(this::place);
    }

    @Test
    void aCallersTransactionIsRefusedUnlessTheMethodHasItsOwn() throws Exception {
        assertProblem("misconfigured", () -> transaction().execute(open -> unchecked(this::place)));
        assertState(0, 0, 0);
        transaction().execute(open -> {
            open.setRollbackOnly();
            return unchecked(() -> orders.placeOnItsOwn(key));
        });
        assertReplays(() -> orders.placeOnItsOwn(key));
    }

    @Test
    void aStepMayReadInTheTransaction() throws Exception {
        Bank.AFTER_CHARGE.set(() -> assertThat(jdbc.queryForList(
                "SELECT id FROM step_orders WHERE reference = ? FOR UPDATE", key)).hasSize(1));
        assertFinishes(this::place);
    }

    @Test
    void aStepWithItsOwnTransactionCommitsOnce() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        Orders.body = order -> {
            bank.bookFee(order);
            String payment = saveAndPay(order);
            return runs.incrementAndGet() == 1 ? rollBack(payment) : payment;
        };
        assertProblem("unfinished", this::place);
        assertFinishes(this::place);
        assertThat(rows("fee-" + key)).isOne();
    }

    private String payWithAStepThatWrites(String order) throws Exception {
        Consumer<String> row = save(order);
        Bank.AFTER_CHARGE.set(() -> {
            row.accept("payment-" + order);
            return null;
        });
        return bank.charge(order, CARD);
    }

    @Test
    void theRowOfAStepCommitsWithItsRequest() throws Exception {
        Orders.body = this::payWithAStepThatWrites;
        assertFinishes(this::place);
    }

    @Test
    void aReplayThatWouldLoseTheRowOfAStepStopsTheRequest() {
        Orders.body = order -> rollBack(payWithAStepThatWrites(order));
        assertProblem("unfinished", this::place);
        Orders.body = this::payWithAStepThatWrites;
        assertProblem("stopped", this::place);
        assertOpen(1);
    }

    @Test
    void aRepeatableStepRunsAgainForItsRowAndItsFailureStartsNoFallback() throws Exception {
        Orders.body = order -> rollBack(bank.chargeAndLog(order, CARD));
        assertProblem("unfinished", this::place);
        Orders.body = order -> {
            try {
                return bank.chargeAndLog(order, CARD);
            } catch (Bank.Declined declined) {
                bank.refund(order);
                return "refused";
            }
        };
        Bank.DECLINES_ONCE.set(true);
        assertThatThrownBy(this::place).isInstanceOf(IdempotentException.class);
        assertThat(Bank.REFUNDS).doesNotContain(key);
        assertOpen(0);
        assertThat(List.of(place(), place())).containsOnly("call 3");
        assertThat(Bank.KEYS).hasSize(3).containsOnly(Bank.KEYS.getFirst());
        assertThat(rows("log-" + key)).isOne();
    }

    @Test
    void anotherCardTakesTheKeyOfAnOrderThatWasOnlyDeclined() throws Exception {
        Orders.body = order -> bank.chargeAndLog(order, Bank.NO_FUNDS);
        assertThatThrownBy(this::place).isInstanceOf(Bank.Declined.class);
        assertThatThrownBy(this::place).isInstanceOf(Bank.Declined.class);
        Orders.body = order -> bank.chargeAndLog(order, CARD);
        assertThat(orders.place(key, "another card")).isEqualTo("call 2");
        assertThat(Bank.KEYS).doesNotHaveDuplicates();
        assertProblem("mismatch", this::place);
    }

    @Test
    void anOperatorsRefusalRollsBackAndKeepsTheKey() {
        loseTheBanksReply();
        assertThatThrownBy(this::place).isInstanceOf(IOException.class);
        operator.settle(operator.find("order.charge", key).getFirst(), Finding.refused(new Bank.Declined()), "test",
                "not on the statement");
        assertThatThrownBy(this::place).isInstanceOf(Bank.Declined.class);
        assertState(0, 1, 0);
        assertProblem("mismatch", () -> orders.place(key, "another card"));
    }

    @Test
    void aWriteThatCommitsByItselfHoldsTheRequestUnlessItIsNoEffect() throws Exception {
        TransactionTemplate own = transaction();
        own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        Runnable audit = () -> own.executeWithoutResult(open -> save("audit"));
        afterTheCharge(() -> {
            IdempotentContext.current().withoutEffect(audit);
            return rollBack("placed");
        });
        assertProblem("unfinished", this::place);
        afterTheCharge(() -> {
            audit.run();
            throw new UnsupportedOperationException();
        });
        assertThatThrownBy(this::place).isInstanceOf(UnsupportedOperationException.class);
        assertProblem("outcome-unknown", this::place);
        assertState(0, 1, 1);
    }

    /** A step's start writes the record on another connection, and would wait for a lock of the transaction. */
    @Test
    void aStepRunsBeforeTheCommitBecauseTheRecordIsLockedLast() throws Exception {
        Orders.body = order -> {
            Consumer<String> row = save(order);
            onCompletion(() -> {
                row.accept(bank.charge(order, CARD));
                return null;
            }, () -> null);
            return "payment-" + order;
        };
        assertFinishes(this::place);
    }

    @Test
    void aStepAfterTheCommitDoesNotRun(CapturedOutput log) throws Exception {
        afterTheCharge(() -> {
            onCompletion(() -> null, () -> {
                bank.refund(key);
                return null;
            });
            return "payment-" + key;
        });
        assertProblem("misconfigured", this::place);
        assertThat(Bank.REFUNDS).doesNotContain(key);
        assertThat(log.getOut()).contains("has called the step 'refund' after its transaction");
        assertReplays(this::place);
    }

    @Test
    void aStepRunsOnAnotherThread() throws Exception {
        Orders.body = order -> {
            Consumer<String> row = save(order);
            String payment = CompletableFuture.supplyAsync(() -> unchecked(() -> bank.charge(order, CARD)),
                    IdempotentContext.current().stepExecutor(task -> new Thread(task).start())).join();
            row.accept(payment);
            return payment;
        };
        assertFinishes(this::place);
    }

    @Test
    void springRetryReplaysTheFinishedSteps() throws Exception {
        failAfterTheCharge(new ConcurrencyFailureException("a deadlock"));
        assertFinishes(() -> orders.placeWithRetries(key));

        reset();
        afterTheCharge(this::refuseTheCommit);
        assertFinishes(() -> orders.placeWithRetries(key));
    }

    @Test
    void theCallbackFinishesAnOrderThatNobodyRetries() throws Exception {
        interrupt(() -> orders.placeWithCallback(key));
        afterTheCharge(() -> rollBack("placed"));
        Shop.callback = request -> AbandonedAction.RESUME;
        operator.ask(operator.unfinished(null).entries().get(0), "test", "its first resume rolls back");
        await().atMost(Duration.ofMinutes(2)).until(() -> !operator.unfinished(null).entries().isEmpty()
                && outside.queryForObject("SELECT max(attempts) FROM step_record", int.class) > 1);
        askTheCallback();
        assertReplays(() -> orders.placeWithCallback(key));
    }

    @Test
    void theCallbackRefundsAnOrderThatIsSoldOut() {
        interrupt(() -> orders.placeWithCallback(key));
        Orders.body = order -> {
            throw new Orders.SoldOut();
        };
        assertThatThrownBy(() -> orders.placeWithCallback(key)).isInstanceOf(Orders.SoldOut.class);
        assertOpen(1);
        Shop.callback = request -> {
            bank.refund(request.argument(String.class));
            return AbandonedAction.END;
        };
        askTheCallback();
        assertThat(Bank.REFUNDS).containsOnlyOnce(key);
        assertState(0, 1, 0);
    }
}
