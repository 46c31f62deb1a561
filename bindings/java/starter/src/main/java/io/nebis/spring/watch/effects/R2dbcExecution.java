// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.ChangedRows;
import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.SqlErrors;
import io.nebis.spring.watch.sql.SqlStatement;
import io.nebis.spring.watch.sql.SqlStatement.Kind;
import io.r2dbc.spi.R2dbcDataIntegrityViolationException;
import io.r2dbc.spi.R2dbcException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;

/** One run of an R2DBC statement or batch. A change counts as a write until its results show something else. */
final class R2dbcExecution {
    private final WatchedR2dbc session;
    private final ReactiveEffects effects;
    /** Null in auto-commit mode. */
    private final ReactiveEffects.Transaction transaction;
    private final List<SqlStatement> statements;
    /** It runs one statement once. */
    private final boolean single;
    private final boolean changesRows;
    /** The results that have not reported their rows. Further results count as one until the last has come. */
    private int pending;
    private boolean decided;
    /** How its doubtful statements have ended, apart from their transaction. */
    private volatile Writes ending = Writes.COMMITTED;

    R2dbcExecution(WatchedR2dbc session, ReactiveEffects effects, ReactiveEffects.Transaction transaction,
            List<SqlStatement> statements, boolean single) {
        this.session = session;
        this.effects = effects;
        this.transaction = transaction;
        this.statements = statements;
        this.single = single;
        changesRows = statements.stream().anyMatch(one -> one.kind() == Kind.CHANGE || one.kind() == Kind.DEFINITION);
        pending = single ? 0 : 1;
    }

    Flux<Object> watch(Flux<Object> results) {
        if (changesRows) {
            effects.count(transaction, 1);
        } else {
            addDoubts();
        }
        if (transaction != null && statements.stream().anyMatch(SqlStatement::commits)) {
            session.commitsImplicitly();
        }
        return results.doOnError(this::failed).doOnComplete(this::lastResultCame).map(this::watchResult);
    }

    private void lastResultCame() {
        if (!single) {
            resultEnded(ChangedRows.NONE);
        }
    }

    private synchronized Object watchResult(Object result) {
        pending++;
        return WatchedR2dbc.observe(result, (method, arguments, returned) ->
                WatchedR2dbc.transform(returned, values -> watchValues(method, values)));
    }

    private Flux<Object> watchValues(String method, Flux<Object> values) {
        AtomicBoolean first = new AtomicBoolean(true);
        boolean isCount = "getRowsUpdated".equals(method);
        boolean hasChangedRows = "map".equals(method) && statements.stream().allMatch(SqlStatement::returnsChangedRows);
        return values.doOnError(this::failed).doOnNext(value -> {
            if (first.getAndSet(false)) {
                resultEnded(isCount ? ChangedRows.of(((Number) value).longValue()) : ChangedRows.SOME);
            }
        }).doOnComplete(() -> {
            if (first.getAndSet(false) && hasChangedRows) {
                resultEnded(ChangedRows.NONE);
            }
        });
    }

    private synchronized void resultEnded(ChangedRows rows) {
        if (decided || !changesRows) {
            return;
        }
        decided = rows != ChangedRows.NONE || --pending == 0;
        if (decided && rows == ChangedRows.NONE && statements.stream().allMatch(one -> rows.doubtAfter(one) != null)) {
            addDoubts();
            effects.count(transaction, -1);
        }
    }

    private synchronized void failed(Throwable failure) {
        if (decided) {
            return;
        }
        decided = true;
        boolean undone = single && statements.get(0).atomic() && wasRefused(failure);
        if (changesRows) {
            if (!undone) {
                effects.count(transaction == null ? ReactiveEffects.LOST : transaction, 1);
            }
            effects.count(transaction, -1);
        }
        ending = undone ? Writes.NONE : Writes.IN_DOUBT;
    }

    private void addDoubts() {
        statements.stream().filter(one -> one.kind() != Kind.SESSION).forEach(one ->
                effects.add(new Doubt(one, session), transaction, this::ending));
    }

    private Writes ending() {
        return transaction == null || ending == Writes.NONE ? ending : transaction.ending;
    }

    private boolean wasRefused(Throwable failure) {
        return failure instanceof R2dbcDataIntegrityViolationException
                || failure instanceof R2dbcException error
                && SqlErrors.wasRefused(error, error.getSqlState(), error.getErrorCode(), session.dialect());
    }
}
