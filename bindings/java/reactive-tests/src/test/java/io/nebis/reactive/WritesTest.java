// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentMonos;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What counts as a write through R2DBC. The table {@code journal} is the judge. */
class WritesTest {
    private static final Mono<String> REFUSAL = Mono.just("refused");
    private static final Mono<String> EXCEPTION = Mono.error(() -> new IllegalStateException("refused"));

    private final Requests requests = App.bean(Requests.class);
    private final List<Function<String, Mono<String>>> methods = List.of(requests::plain, requests::inTransaction);

    static class Requests {
        @Idempotent(effects = "database", keyExpression = "#id", scope = "public",
                failureExpression = "#result == 'refused'")
        public Mono<String> plain(String id) {
            return Work.run(id);
        }

        @Idempotent(effects = "database", keyExpression = "#id", scope = "public",
                failureExpression = "#result == 'refused'")
        @Transactional
        public Mono<String> inTransaction(String id) {
            return Work.run(id);
        }
    }

    @BeforeAll
    static void createSchema() {
        sql("""
                create table journal (entry int);
                create table post (id int);
                create function debit(amount int) returns int language plpgsql as $$
                    begin insert into journal select 1 where amount > 0; return amount; end $$;
                create function total() returns bigint language sql as 'select count(*) from journal';
                create view debiting as select debit(1);
                create function forward() returns trigger language plpgsql as $$
                    begin perform debit(1); return null; end $$;
                create trigger forward before insert on post for each row execute function forward()
                """).block(App.PATIENCE);
    }

    @Test
    void aRefusalIsKeptExactlyIfTheTableHasChanged() {
        String none = "update journal set entry = 1 where entry = 9";
        String one = "insert into journal values (1)";
        String byId = "insert into journal select 1 where $1 > 0";
        List<Mono<?>> samples = List.of(sql("select \"public\".\"debit\" (1)"), sql("select total()"),
                sql("select * from debiting"), sql("select * from journal for update"),
                sql("insert into post values (1)"), sql(none), sql(none + "; " + one),
                rows(none + " returning entry"), rows(one + " returning entry"), rows(one),
                rows("select set_config('shop.user', 'a', true)"),
                run(connection -> connection.createBatch().add(none).add(none).execute()),
                run(connection -> connection.createBatch().add(none).add(one).execute()),
                run(connection -> connection.createStatement(byId).bind(0, 0).add().bind(0, 0).execute()),
                run(connection -> connection.createStatement(byId).bind(0, 0).add().bind(0, 1).execute()));
        for (Function<String, Mono<String>> method : methods) {
            for (Mono<?> sample : samples) {
                long before = journalRows();
                String retry = retry(method, sample.then(REFUSAL));
                assertThat(retry).as("sample " + samples.indexOf(sample))
                        .isEqualTo(journalRows() == before ? "ran" : "refused");
            }
        }
    }

    @Test
    void theOpenTransactionShowsThatAFunctionWroteNothing() {
        assertThat(retry(requests::inTransaction, sql("select debit(0)").then(REFUSAL))).isEqualTo("ran");
    }

    @Test
    void aDoubtMakesAnExceptionUnknownUnlessItIsRolledBack() {
        Mono<String> work = sql("select debit(1)").then(EXCEPTION);
        assertThat(retry(requests::plain, work)).isEqualTo("outcome-unknown");
        assertThat(retry(requests::inTransaction, work)).isEqualTo("ran");
        assertThat(retry(requests::plain, sql("select total()").then(EXCEPTION))).isEqualTo("ran");
    }

    @Test
    void aLogRowCanBeDeclaredToBeNoEffect() {
        Mono<Long> insert = sql("insert into journal values (1)");
        Mono<Long> log = TransactionalOperator.create(App.bean(ReactiveTransactionManager.class),
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW)).transactional(insert);
        for (Function<String, Mono<String>> method : methods) {
            assertThat(retry(method, IdempotentMonos.withoutEffect(log).then(EXCEPTION))).isEqualTo("ran");
            assertThat(retry(method, log.then(EXCEPTION))).isEqualTo("refused");
        }
        assertThat(retry(requests::inTransaction, IdempotentMonos.withoutEffect(insert).then(REFUSAL)))
                .as("in the method's own transaction").isEqualTo("refused");
    }

    private static String retry(Function<String, Mono<String>> method, Mono<String> body) {
        Work work = new Work();
        work.body = body;
        assertThat(outcome(method.apply(work.id))).isEqualTo("refused");
        work.body = Mono.just("ran");
        return outcome(method.apply(work.id));
    }

    private static String outcome(Mono<String> call) {
        return call.onErrorResume(failure -> Mono.just(
                failure instanceof IdempotentException own ? own.getProblem() : failure.getMessage()))
                .block(App.PATIENCE);
    }

    private static long journalRows() {
        return App.bean(DatabaseClient.class).sql("select total()").mapValue(Long.class).one()
                .block(App.PATIENCE);
    }

    private static Mono<Long> sql(String text) {
        return App.bean(DatabaseClient.class).sql(text).fetch().rowsUpdated();
    }

    private static Mono<Long> rows(String text) {
        return App.bean(DatabaseClient.class).sql(text).fetch().all().count();
    }

    private static Mono<Long> run(Function<Connection, Publisher<? extends Result>> statement) {
        return App.bean(DatabaseClient.class).inConnection(connection ->
                Flux.from(statement.apply(connection)).concatMap(Result::getRowsUpdated).count());
    }
}
