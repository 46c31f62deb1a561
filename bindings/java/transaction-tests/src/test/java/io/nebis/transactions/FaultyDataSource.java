// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** A pool whose next commit a test can replace. It counts the connections that it lends. */
public final class FaultyDataSource extends DelegatingDataSource implements AutoCloseable {
    /** Runs in place of a commit. */
    public interface Commit {
        void run(Connection connection) throws SQLException;
    }

    private final HikariDataSource pool;
    private final AtomicReference<Commit> nextCommit = new AtomicReference<>();
    private final AtomicInteger lent = new AtomicInteger();

    public FaultyDataSource(HikariDataSource pool) {
        super(pool);
        this.pool = pool;
    }

    /** The bean itself is the starter's wrapper, which watches for writes. */
    public static FaultyDataSource of(ApplicationContext context) throws SQLException {
        return context.getBean("dataSource", DataSource.class).unwrap(FaultyDataSource.class);
    }

    public void onNextCommit(Commit commit) {
        nextCommit.set(commit);
    }

    /** Breaks the connection during the next commit, before or after the server has received it. */
    public void loseNextCommit(boolean afterServerCommitted) {
        onNextCommit(connection -> {
            if (afterServerCommitted) {
                connection.commit();
            }
            connection.unwrap(Connection.class).close();
            pool.evictConnection(connection);
            throw new SQLException("the connection was lost", "08006");
        });
    }

    /** The pool does not notice that H2 has ended a session. */
    void replaceConnections() {
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    boolean isExhausted() {
        return pool.getHikariPoolMXBean().getActiveConnections() == pool.getMaximumPoolSize();
    }

    int lent() {
        return lent.get();
    }

    @Override
    public Connection getConnection() throws SQLException {
        lent.incrementAndGet();
        Connection connection = pool.getConnection();
        return (Connection) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> {
                    Commit commit = method.getName().equals("commit") ? nextCommit.getAndSet(null) : null;
                    if (commit != null) {
                        commit.run(connection);
                        return null;
                    }
                    try {
                        return method.getName().equals("equals") ? proxy == arguments[0]
                                : method.invoke(connection, arguments);
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                });
    }

    @Override
    public void close() {
        pool.close();
    }
}
