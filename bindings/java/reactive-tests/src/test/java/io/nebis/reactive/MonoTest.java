// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

class MonoTest {
    private static final Mono<String> REFUSAL = Mono.error(() -> new IllegalStateException("balance too low"));

    private final Payments payments = App.bean(Payments.class);
    private final TransactionalOperator transactions = App.bean(TransactionalOperator.class);
    private final Work work = new Work();
    private final Mono<String> pay = payments.pay(work.id);
    private final Mono<String> insert = sql("insert into payment values (:id)").thenReturn("paid");

    @Test
    void eachSubscriptionClaims() {
        assertThat(work.runs).hasValue(0);
        work.body = Mono.deferContextual(context ->
                Mono.just(context.get(IdempotentContext.class).attempt().number() + " " + context.get("own")));
        assertThat(outcome(pay.contextWrite(Context.of("own", "value")))).isEqualTo("1 value");
        assertThat(outcome(pay)).isEqualTo("1 value");
        assertThat(work.runs).hasValue(1);
    }

    @Test
    void anEmptyMonoIsReplayed() {
        work.body = Mono.empty();
        assertThat(outcome(pay.then(pay))).isNull();
        assertThat(work.runs).hasValue(1);
    }

    @Test
    void aFailureThatChangedNoRowReleasesTheKey() {
        work.body = sql("select * from payment where id = :id").then(sql("delete from payment where id = :id"))
                .then(REFUSAL);
        assertThat(retryAfterRefusal(payments.book(work.id))).isEqualTo("paid");
    }

    @Test
    void aMethodWithOnlyAWindowKeepsTheKey() {
        work.body = REFUSAL;
        assertThat(retryAfterRefusal(pay)).isEqualTo("outcome-unknown");
    }

    @Test
    void aNestedCommitKeepsTheKey() {
        Work inner = new Work();
        inner.body = insert;
        work.body = payments.bookInTransaction(inner.id).then(REFUSAL);
        assertThat(retryAfterRefusal(payments.book(work.id))).isEqualTo("balance too low");
        assertThat(work.runs).hasValue(1);
    }

    @Test
    void executeModeKeepsTheKey() {
        work.body = REFUSAL;
        assertThat(retryAfterRefusal(payments.payRemotely(work.id))).isEqualTo("outcome-unknown");
    }

    @Test
    void aDatabaseMethodKeepsNothingWithoutACommit() {
        for (Mono<String> call : List.of(payments.book(work.id), payments.bookInTransaction(work.id))) {
            work.body = Mono.just("no");
            assertThat(outcome(call)).isEqualTo("no");
            work.body = Mono.error(new IllegalStateException("no price", new TimeoutException()));
            assertThat(outcome(call)).isEqualTo("no price");
        }
        work.body = insert.then(REFUSAL);
        assertThat(retryAfterRefusal(payments.bookInTransaction(work.id))).isEqualTo("paid");
        assertThat(outcome(payments.bookInTransaction(work.id))).isEqualTo("paid");
        assertThat(work.runs).hasValue(6);
    }

    @Test
    void aSuccessIsFinalAlthoughItsWriteIsNotSeen() {
        work.body = Mono.just("no");
        assertThat(outcome(payments.book(work.id))).isEqualTo("no");
        work.body = Mono.defer(() -> Mono.fromFuture(insert.toFuture()));
        assertThat(outcome(payments.book(work.id))).isEqualTo("paid");
        assertThat(outcome(payments.book(work.id))).isEqualTo("paid");
        assertThat(work.runs).hasValue(2);
    }

    @Test
    void aRollbackFreesTheKeyOfASuccess() {
        work.body = insert;
        assertThat(outcome(transactions.transactional(payments.book(work.id).then(REFUSAL))))
                .isEqualTo("balance too low");
        work.body = Mono.just("nothing to write");
        assertThat(outcome(transactions.transactional(payments.book(work.id).then(REFUSAL))))
                .isEqualTo("balance too low");
        assertThat(outcome(transactions.transactional(payments.book(work.id)))).isEqualTo("nothing to write");
        assertThat(outcome(payments.book(work.id))).isEqualTo("nothing to write");
        assertThat(work.runs).hasValue(3);
    }

    @Test
    void aSuccessInItsOwnTransactionIsFinalWithoutAWrite() {
        work.body = Mono.just("no");
        assertThat(outcome(payments.bookInTransaction(work.id))).isEqualTo("no");
        work.body = Mono.just("nothing to write");
        assertThat(outcome(payments.bookInTransaction(work.id))).isEqualTo("nothing to write");
        assertThat(outcome(payments.bookInTransaction(work.id))).isEqualTo("nothing to write");
        assertThat(work.runs).hasValue(2);
    }

    @Test
    void aRollbackFreesAnExternalKeyOnlyBeforeTheMark() {
        work.body = insert.then(REFUSAL);
        assertThat(outcome(payments.bookAndSend(work.id))).isEqualTo("balance too low");
        work.body = Mono.deferContextual(context -> {
            context.get(IdempotentContext.class).markEffectStart();
            return insert.then(REFUSAL);
        });
        assertThat(retryAfterRefusal(payments.bookAndSend(work.id))).isEqualTo("outcome-unknown");
        assertThat(work.runs).hasValue(2);
    }

    @Test
    void aDatabaseMethodsExceptionAfterACommitIsFinal() {
        work.body = insert.then(REFUSAL);
        assertThat(retryAfterRefusal(payments.book(work.id))).isEqualTo("balance too low");
        assertThat(work.runs).hasValue(1);
    }

    @Test
    void anExternalMethodRunsAgainOnlyIfItSaysSo() {
        work.body = Mono.deferContextual(context -> {
            context.get(IdempotentContext.class).markNotExecuted();
            return Mono.just("declined");
        });
        assertThat(outcome(payments.charge(work.id))).isEqualTo("declined");
        work.body = REFUSAL;
        assertThat(retryAfterRefusal(payments.charge(work.id))).isEqualTo("outcome-unknown");
    }

    @Test
    void anExternalValueOutlastsTheCallersRollback() {
        String receipt = outcome(transactions.execute(transaction -> {
            transaction.setRollbackOnly();
            return payments.charge(work.id);
        }).single());
        assertThat(outcome(payments.charge(work.id))).isEqualTo(receipt);
    }

    @Test
    void theRecordFollowsTheCallersTransaction() {
        Mono<String> book = payments.book(work.id);
        work.body = insert;
        assertThat(outcome(transactions.transactional(book.then(REFUSAL)))).isEqualTo("balance too low");
        assertThat(outcome(transactions.transactional(book))).isEqualTo("paid");
        assertThat(outcome(book)).isEqualTo("paid");
        assertThat(work.runs).hasValue(2);
    }

    @Test
    void aCancelledTransactionStopsTheWork() {
        work.body = Mono.fromFuture(work.result);
        Disposable caller = transactions.transactional(pay).subscribe();
        App.until(() -> work.result.getNumberOfDependents() > 0);
        caller.dispose();
        App.until(() -> "outcome-unknown".equals(outcome(pay)));
        assertThat(work.result).isCancelled();
    }

    @Test
    void cancellingNeverLeavesAKeyUnknown() {
        for (int i = 0; i < 20; i++) {
            Work slow = Work.pending();
            Mono<String> call = payments.payOrWait(slow.id);
            call.subscribe().dispose();
            Disposable second = call.subscribe();
            slow.awaitStart();
            call.subscribe().dispose();
            second.dispose();
            slow.result.complete("paid");
            assertThat(outcome(call)).isEqualTo("paid");
            assertThat(slow.runs).hasValue(1);
        }
    }

    @Test
    void shutdownWaitsForRunningWork() {
        ConfigurableApplicationContext context = App.builder(Payments.class).web(WebApplicationType.NONE)
                .properties(App.MEMORY).run();
        Payments closing = context.getBean(Payments.class);
        Work slow = Work.pending();
        CompletableFuture<String> running = closing.pay(slow.id).toFuture();
        slow.awaitStart();
        CompletableFuture<Void> closed = CompletableFuture.runAsync(context::close);
        App.until(() -> "unavailable".equals(outcome(closing.pay(work.id))));
        slow.result.complete("paid");
        assertThat(running).succeedsWithin(App.PATIENCE).isEqualTo("paid");
        assertThat(closed).succeedsWithin(App.PATIENCE);
        assertThat(outcome(closing.pay(work.id))).isEqualTo("unavailable");
    }

    private String retryAfterRefusal(Mono<String> call) {
        assertThat(outcome(call)).isEqualTo("balance too low");
        work.body = insert;
        return outcome(call);
    }

    private Mono<Long> sql(String text) {
        return App.bean(DatabaseClient.class).sql(text).bind("id", work.id).fetch().rowsUpdated();
    }

    private static String outcome(Mono<String> call) {
        return call.onErrorResume(failure -> Mono.just(
                failure instanceof IdempotentException own ? own.getProblem() : failure.getMessage()))
                .block(App.PATIENCE);
    }
}
