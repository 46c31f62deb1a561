// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.util.List;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Recognizes the connection on which a generator of ids advances its table. Databases without sequences, such as MySQL,
 * need one. It commits beside the application's transaction, and is no more an effect than a sequence's next value.
 */
final class IdGenerators {
    private static final boolean HAS_SPRING_JDBC =
            ClassUtils.isPresent("org.springframework.jdbc.core.JdbcTemplate", IdGenerators.class.getClassLoader());
    /** This leaves room for several proxies around the data source. */
    private static final int MAX_FRAMES = 40;

    private IdGenerators() { }

    /** A transaction becomes active only after it has its own connection, so most connections cost no stack walk. */
    static boolean areOpeningConnection() {
        if (!HAS_SPRING_JDBC || !TransactionSynchronizationManager.isActualTransactionActive()) {
            return false;
        }
        List<String> callers = StackWalker.getInstance()
                .walk(frames -> frames.limit(MAX_FRAMES).map(StackWalker.StackFrame::getClassName).toList());
        boolean isHibernate = callers.stream().anyMatch(name -> name.startsWith("org.hibernate.id."))
                && callers.stream().anyMatch(name -> name.endsWith(".JdbcIsolationDelegate"));
        boolean isSpring = callers.contains("org.springframework.jdbc.support.incrementer.MySQLMaxValueIncrementer")
                && !callers.contains("org.springframework.jdbc.datasource.DataSourceUtils");
        return isHibernate || isSpring;
    }
}
