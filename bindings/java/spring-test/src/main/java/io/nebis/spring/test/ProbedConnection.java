// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.effects.ConnectionProbe;
import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.framework.ProxyFactory;

/** Makes points of a connection's writes and commits, and ends its session when its attempt dies. */
final class ProbedConnection implements MethodInterceptor {
    private static final Log LOG = LogFactory.getLog(ProbedConnection.class);
    /** The verb and the table or routine. Values never reach the report. */
    private static final Pattern SUBJECT = Pattern.compile(
            "(?i)\\b(?:(?:insert|replace|merge)(?: ignore)?(?: into)?|update|delete(?: from)?|call) [\\w.$]+");
    private static final Pattern COMMENTS_AND_VALUES = Pattern.compile("(?s)/\\*.*?\\*/|--[^\n]*|'.*|[`\"]");
    /** It runs the statements on Nebis's own record. */
    private static final String RECORD_WRITER = "io.nebis.spring.jdbc.Database";

    private final Connection target;
    private final Probes probes;
    /** Null until a statement runs, because asking would open a lazy connection. */
    private volatile String product;
    private volatile boolean hasOpenWrites;
    private volatile boolean isClosed;
    private volatile boolean isKilled;

    private ProbedConnection(Connection target, Probes probes) {
        this.target = target;
        this.probes = probes;
    }

    static Connection wrap(Connection target, Class<?> declared, Probes probes) {
        ProbedConnection probed = new ProbedConnection(target, probes);
        probes.thread().connections.removeIf(earlier -> earlier.isClosed);
        probes.thread().connections.add(probed);
        return (Connection) proxy(target, declared, probed);
    }

    /** Does what the server does for a killed client, and returns the connection to its pool. */
    void kill() {
        if (isClosed || isKilled) {
            return;
        }
        isKilled = true;
        try (target) {
            if (target.isClosed()) {
                return;
            }
            rollBack();
            if (isPostgres() || isMysql()) {
                tryQuery(isPostgres() ? "SELECT pg_advisory_unlock_all()" : "SELECT RELEASE_ALL_LOCKS()");
                rollBack();
            }
        } catch (SQLException failure) {
            throw new CannotJudge("the transaction of a dead attempt could not be rolled back", failure);
        }
    }

    @Override
    public Object invoke(MethodInvocation call) throws Throwable {
        String name = call.getMethod().getName();
        if (isKilled) {
            return afterDeath(call);
        }
        if ("commit".equals(name) && hasOpenWrites && probes.isProbing()) {
            return commit(call);
        }
        Object result = call.proceed();
        isClosed |= "close".equals(name);
        if ("commit".equals(name) || "rollback".equals(name) && call.getArguments().length == 0) {
            hasOpenWrites = false;
        }
        hasOpenWrites |= "unwrap".equals(name);
        if (result instanceof Statement statement) {
            String prepared = textOf(call, null);
            return proxy(statement, call.getMethod().getReturnType(), run -> onStatement(run, prepared));
        }
        return result;
    }

    private Object commit(MethodInvocation call) throws Throwable {
        hasOpenWrites = false;
        if (probes.reach(Point.Kind.BEFORE_SQL, "commit")) {
            target.rollback();
            throw new SQLTransactionRollbackException(Probes.INJECTED, "40001");
        }
        probes.withoutPoints(call::proceed);
        afterDurableWrite("commit");
        return null;
    }

    private Object onStatement(MethodInvocation call, String prepared) throws Throwable {
        if (isKilled) {
            return afterDeath(call);
        }
        if (!call.getMethod().getName().startsWith("execute")) {
            return call.proceed();
        }
        if (product == null) {
            product = target.getMetaData().getDatabaseProductName();
        }
        String text = textOf(call, prepared);
        if (!ConnectionProbe.mayWrite(text, product)) {
            return call.proceed();
        }
        boolean autoCommit = target.getAutoCommit();
        hasOpenWrites = !autoCommit;
        if (!probes.isProbing() || SourceLines.isCalledFrom(RECORD_WRITER)) {
            return call.proceed();
        }
        if (probes.reach(Point.Kind.BEFORE_SQL, subjectOf(text))) {
            throw lockConflict();
        }
        Object result = probes.withoutPoints(call::proceed);
        if (autoCommit) {
            afterDurableWrite(subjectOf(text));
        }
        return result;
    }

    private void afterDurableWrite(String subject) throws SQLException {
        probes.thread().attempt.hasCommitted = true;
        if (probes.reach(Point.Kind.AFTER_SQL, subject)) {
            throw new SQLRecoverableException(Probes.INJECTED, "08006");
        }
    }

    /** Leaves the transaction as the real error would, because the application may catch it and go on. */
    private SQLException lockConflict() throws SQLException {
        if (isMysql()) {
            // A timeout undoes only its statement, although Connector/J reports it with this type.
            return new SQLTransactionRollbackException(Probes.INJECTED, "40001", 1205);
        }
        if (isPostgres()) {
            tryQuery("SELECT 1 / 0"); // any error aborts the transaction
            return new SQLException(Probes.INJECTED, "40P01"); // a deadlock, which retry loops catch
        }
        rollBack(); // a deadlock
        return new SQLTransactionRollbackException(Probes.INJECTED, "40001", 40001);
    }

    /** The pool has lent the connection again, so the dead attempt's clean-up must not reach it. */
    private static Object afterDeath(MethodInvocation call) {
        String name = call.getMethod().getName();
        Class<?> type = call.getMethod().getReturnType();
        if (name.startsWith("execute") || "commit".equals(name) || type.isInterface()) {
            throw new SimulatedDeath();
        }
        if (type == boolean.class) {
            return "isClosed".equals(name);
        }
        return type.isPrimitive() && type != void.class ? Array.get(Array.newInstance(type, 1), 0) : null;
    }

    private void rollBack() throws SQLException {
        if (!target.getAutoCommit()) {
            target.rollback();
        }
    }

    private void tryQuery(String query) {
        try (Statement statement = target.createStatement()) {
            statement.execute(query);
        } catch (SQLException failure) {
            LOG.debug(query + " failed", failure);
        }
    }

    private boolean isPostgres() {
        return "PostgreSQL".equals(product);
    }

    private boolean isMysql() {
        return "MySQL".equals(product) || "MariaDB".equals(product);
    }

    private static String subjectOf(String text) {
        if (text == null) {
            return "a batch";
        }
        Matcher write = SUBJECT.matcher(COMMENTS_AND_VALUES.matcher(text).replaceAll("").replaceAll("\\s+", " "));
        return write.find() ? write.group() : "a statement";
    }

    private static String textOf(MethodInvocation call, String otherwise) {
        return call.getArguments().length > 0 && call.getArguments()[0] instanceof String text ? text : otherwise;
    }

    private static Object proxy(Object target, Class<?> declared, MethodInterceptor advice) {
        ProxyFactory factory = new ProxyFactory(Supertypes.of(target.getClass()).values().stream()
                .filter(type -> type.isInterface() && Modifier.isPublic(type.getModifiers()) && !type.isSealed())
                .toArray(Class<?>[]::new));
        factory.setTarget(target);
        factory.setProxyTargetClass(!declared.isInterface());
        factory.setOpaque(true);
        factory.addAdvice(advice);
        return factory.getProxy();
    }
}
