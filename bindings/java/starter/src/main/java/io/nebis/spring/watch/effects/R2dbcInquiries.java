// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.Inquiry;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import java.time.Duration;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs each {@link Inquiry} in the transaction of its statements or, if that has ended, on a new connection. */
final class R2dbcInquiries {
    private static final Duration TIMEOUT = Duration.ofSeconds(Inquiry.TIMEOUT_SECONDS);
    private static final String SAVEPOINT = "nebis_inquiry";

    private R2dbcInquiries() { }

    /** Settles the doubts. It never fails, and leaves an open transaction as it was. */
    static Mono<Void> ask(Doubts doubts, ReadOnlyFunctions readOnly) {
        return Flux.defer(() -> Flux.fromIterable(doubts.unsettled())).concatMap(group -> ask(group, readOnly))
                .contextWrite(context -> context.delete(ReactiveEffects.class)).then();
    }

    private static Mono<Void> ask(Doubts.Group group, ReadOnlyFunctions readOnly) {
        WatchedR2dbc session = (WatchedR2dbc) group.sessions().findFirst().orElseThrow();
        Connection own = group.isOpen() ? session.connectionInTransaction() : null;
        Inquiry inquiry = new Inquiry(group.doubts(), readOnly, own != null);
        return Mono.fromSupplier(inquiry::nextQuery)
                .flatMap(query -> own != null ? runInTransaction(inquiry, query, own)
                        : runOnAnother(inquiry, query, session))
                .doOnError(failure -> Inquiry.logFailure(failure,
                        failure instanceof R2dbcException error ? error.getSqlState() : null))
                .onErrorComplete()
                .then(Mono.fromRunnable(inquiry::conclude));
    }

    private static Mono<Void> runOnAnother(Inquiry inquiry, String query, WatchedR2dbc session) {
        return Mono.usingWhen(session.newConnection(), other -> run(inquiry, query, other), Connection::close)
                .timeout(TIMEOUT);
    }

    /** It has no time limit of its own, because a query that is given up could still abort the transaction. */
    private static Mono<Void> runInTransaction(Inquiry inquiry, String query, Connection connection) {
        if (!inquiry.needsSavepoint()) {
            return run(inquiry, query, connection);
        }
        // As statements, because a watch below this one would take the calls for the application's own.
        return execute(connection, "SAVEPOINT " + SAVEPOINT).then(run(inquiry, query, connection)
                        .onErrorResume(failure ->
                                execute(connection, "ROLLBACK TO " + SAVEPOINT).then(Mono.error(failure))))
                .then(execute(connection, "RELEASE " + SAVEPOINT));
    }

    private static Mono<Void> run(Inquiry inquiry, String query, Connection connection) {
        return Flux.defer(() -> connection.createStatement(query).execute())
                .concatMap(result -> result.map(R2dbcInquiries::textsOf))
                .collectList().doOnNext(inquiry::accept).mapNotNull(rows -> inquiry.nextQuery())
                .flatMap(next -> run(inquiry, next, connection));
    }

    private static String[] textsOf(Row row, RowMetadata metadata) {
        return IntStream.range(0, Math.min(metadata.getColumnMetadatas().size(), Inquiry.MAX_COLUMNS))
                .mapToObj(column -> row.get(column, String.class)).toArray(String[]::new);
    }

    private static Mono<Void> execute(Connection connection, String sql) {
        return Flux.defer(() -> connection.createStatement(sql).execute()).concatMap(Result::getRowsUpdated).then();
    }
}
