// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.engine.SimulatedCrash;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlStatement;
import java.sql.Connection;
import java.util.Set;
import org.springframework.beans.factory.BeanFactory;

/** Lets a crash test get between the watcher and a connection, so that the watcher sees the injected failures. */
public interface ConnectionProbe {
    /** The bean that nebis-spring-test defines for a test that asks for it. */
    String BEAN_NAME = "nebisCrashProbes";

    /** Returns the connection, or a proxy of the type {@code declared}. */
    Connection probe(Connection connection, Class<?> declared);

    /** Returns null unless the context belongs to a crash test. */
    static <T extends ConnectionProbe> T find(BeanFactory beans, Class<T> type) {
        return SimulatedCrash.AVAILABLE && beans.containsBean(BEAN_NAME) ? beans.getBean(BEAN_NAME, type) : null;
    }

    /** Judges by the text alone. {@code product} is the database's name, as its driver reports it. */
    static boolean mayWrite(String text, String product) {
        SqlStatement sql = SqlStatement.of(text, SqlDialect.of(product));
        return !JdbcInquiries.isAsking() && (sql.kind() == SqlStatement.Kind.CHANGE
                || sql.mayWriteUncounted(new ReadOnlyFunctions(Set.of())));
    }
}
