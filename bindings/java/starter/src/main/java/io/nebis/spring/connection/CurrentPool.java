// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.NativeRules;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pool behind a DataSource bean, which the application may replace. A pool for another database is not followed,
 * because the records are not there.
 */
final class CurrentPool implements Supplier<DataSource> {
    private static final Logger LOG = LoggerFactory.getLogger(CurrentPool.class);

    private final DataSource bean;
    private final JdbcConnection first;
    private volatile DataSource pool;
    private volatile boolean warned;

    CurrentPool(DataSource bean, JdbcConnection first, DataSource pool) {
        this.bean = bean;
        this.first = first;
        this.pool = pool;
    }

    @Override
    public DataSource get() {
        DataSource found = first.poolBehind(bean);
        if (found == null && Pools.byDefault(bean) instanceof DataSource other
                && isSameDatabase(JdbcConnection.of(other, first.origin()))) {
            found = other;
        }
        if (found != null) {
            pool = found;
        } else if (!warned) {
            warned = true;
            LOG.warn("The pool of {} now has another address. Nebis keeps the first one until a restart, because its "
                    + "records are there.", first.origin());
        }
        return pool;
    }

    /** Returns null if the pool does not show it. */
    Login login() {
        JdbcConnection connection = JdbcConnection.of(Pools.byDefault(get()), first.origin());
        return connection == null ? null : connection.login();
    }

    private boolean isSameDatabase(JdbcConnection other) {
        String location = NativeRules.location(first.url(), null, first.username());
        return !location.isEmpty() && location.equals(NativeRules.location(other.url(), null, first.username()));
    }
}
