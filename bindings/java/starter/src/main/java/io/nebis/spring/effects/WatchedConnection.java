// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.spring.json.Supertypes;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Objects;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;

/** Reports a connection's writes, commits and rollbacks. It changes nothing that the application does. */
final class WatchedConnection implements InvocationHandler {
    /** Under {@code @DSTransactional}, this class ignores commit and rollback, and ends its inner connection later. */
    private static final String DYNAMIC = "com.baomidou.dynamic.datasource.tx.ConnectionProxy";
    private static final ClassValue<Class<?>[]> INTERFACES = new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> type) {
            return Supertypes.of(type).values().stream()
                    .filter(one -> one.isInterface() && Modifier.isPublic(one.getModifiers()) && !one.isSealed())
                    .toArray(Class<?>[]::new);
        }
    };

    private final Connection target;
    /** The undeclared attempt that opened the connection, and is told of its writes on any thread; or null. */
    private final Effects opener;
    private final OpenWrites open = new OpenWrites();

    private WatchedConnection(Connection target, Effects opener) {
        this.target = target;
        this.opener = opener;
    }

    /** {@code declared} is the type that the data source returns; Druid's is a class. */
    static Connection wrap(Connection target, Class<?> declared) {
        Effects current = Effects.current();
        if (current != null) {
            current.connectionOpened(true);
        }
        if (Proxy.isProxyClass(target.getClass()) && Proxy.getInvocationHandler(target) instanceof WatchedConnection) {
            return target;
        }
        if (DYNAMIC.equals(target.getClass().getName())) {
            DirectFieldAccessor fields = new DirectFieldAccessor(target);
            fields.setPropertyValue("connection",
                    wrap((Connection) fields.getPropertyValue("connection"), Connection.class));
            return target;
        }
        WatchedConnection watch =
                new WatchedConnection(target, current == null || current.isDeclared() ? null : current);
        if (declared.isInterface()) {
            return (Connection) proxy(target, watch);
        }
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(true);
        factory.setOpaque(true);
        factory.addAdvice((MethodInterceptor) call ->
                watch.invoke(((ProxyMethodInvocation) call).getProxy(), call.getMethod(), call.getArguments()));
        return (Connection) factory.getProxy(target.getClass().getClassLoader());
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if ("commit".equals(name) || "setAutoCommit".equals(name) && (Boolean) arguments[0]) {
            return commit(method, arguments);
        }
        if ("rollback".equals(name) && method.getParameterCount() == 0) {
            rollBack();
            return null;
        }
        Object result = call(proxy, target, method, arguments);
        if (result instanceof Statement statement && method.getReturnType().isInterface()) {
            boolean updatable = arguments != null && Arrays.asList(arguments).contains(ResultSet.CONCUR_UPDATABLE);
            return proxy(statement, new WatchedStatement(statement, proxy, sqlOf(arguments, null), updatable));
        }
        switch (name) {
            case "setSavepoint" -> open.setSavepoint((Savepoint) result);
            case "releaseSavepoint" -> open.releaseSavepoint((Savepoint) arguments[0]);
            case "rollback" -> open.rollBackTo((Savepoint) arguments[0]);
            case "unwrap" -> assumeWrite();
            default -> { }
        }
        return result;
    }

    /** A commit that fails may have been applied, unless the server has refused it. */
    private Object commit(Method method, Object[] arguments) throws Throwable {
        Writes ending = Writes.IN_DOUBT;
        try {
            Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
            ending = Writes.COMMITTED;
            return result;
        } catch (SQLException failure) {
            ending = SqlKind.wasRefused(failure.getSQLState(), failure.getErrorCode()) ? Writes.NONE : ending;
            throw failure;
        } finally {
            open.end(ending);
        }
    }

    /** The server rolls back the transaction of a connection that has ended. */
    private void rollBack() throws SQLException {
        try {
            target.rollback();
        } catch (SQLException failure) {
            if (target.isClosed() || Objects.toString(failure.getSQLState(), "").startsWith("08")
                    || target.unwrap(Connection.class).isClosed()) {
                open.end(Writes.NONE);
            }
            throw failure;
        }
        open.end(Writes.NONE);
    }

    /** The application has taken an object that can write unseen, such as PostgreSQL's COPY API. */
    private void assumeWrite() throws SQLException {
        Effects effects = watcher();
        if (effects != null && effects.isDeclared()) {
            report(effects, target.getAutoCommit(), Writes.COMMITTED);
        }
    }

    /** Returns the attempt to which this thread's statements belong, or null. */
    private Effects watcher() {
        Effects current = Effects.current();
        Effects effects = current != null ? current : opener;
        return effects == null || effects.isIgnoring() ? null : effects;
    }

    private void report(Effects effects, boolean autoCommit, Writes ending) {
        if (ending != Writes.NONE && autoCommit) {
            effects.wrote().end(ending);
        } else if (ending != Writes.NONE) {
            open.add(effects);
        }
    }

    private static Object proxy(Object target, InvocationHandler handler) {
        return Proxy.newProxyInstance(target.getClass().getClassLoader(), INTERFACES.get(target.getClass()), handler);
    }

    private static Object call(Object proxy, Object target, Method method, Object[] arguments) throws Throwable {
        return "equals".equals(method.getName()) && arguments[0] == proxy ? Boolean.TRUE
                : AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
    }

    private static String sqlOf(Object[] arguments, String otherwise) {
        return arguments != null && arguments.length > 0 && arguments[0] instanceof String sql ? sql : otherwise;
    }

    private final class WatchedStatement implements InvocationHandler {
        private final Statement statement;
        private final Object connection;
        private final String prepared;
        /** Its result sets can change rows. */
        private final boolean updatable;
        /** Some drivers give the count only once, so it is kept for the application. */
        private Integer unreadCount;

        WatchedStatement(Statement statement, Object connection, String prepared, boolean updatable) {
            this.statement = statement;
            this.connection = connection;
            this.prepared = prepared;
            this.updatable = updatable;
        }

        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            String name = method.getName();
            Integer count = unreadCount;
            if (name.startsWith("execute") || "getUpdateCount".equals(name) || "getMoreResults".equals(name)) {
                unreadCount = null;
            }
            if ("getUpdateCount".equals(name) && count != null) {
                return count;
            }
            if ("getConnection".equals(name) && method.getReturnType().isInstance(connection)) {
                return connection;
            }
            if (name.startsWith("execute") && updatable || "unwrap".equals(name)) {
                assumeWrite();
            }
            Effects effects = name.startsWith("execute") ? watcher() : null;
            SqlKind kind = effects == null ? SqlKind.READ : SqlKind.of(sqlOf(arguments, prepared));
            return kind == SqlKind.READ ? call(proxy, statement, method, arguments)
                    : write(effects, method, arguments, kind == SqlKind.COUNTED_WRITE && !name.endsWith("Batch"));
        }

        private Object write(Effects effects, Method method, Object[] arguments, boolean counted) throws Throwable {
            boolean autoCommit = target.getAutoCommit();
            Writes ending = Writes.IN_DOUBT;
            try {
                Object result = AopUtils.invokeJoinpointUsingReflection(statement, method, arguments);
                ending = counted && changedNoRow(result) ? Writes.NONE : Writes.COMMITTED;
                return result;
            } catch (SQLException failure) {
                if (counted && SqlKind.wasRefused(failure.getSQLState(), failure.getErrorCode())) {
                    ending = Writes.NONE;
                }
                throw failure;
            } finally {
                report(effects, autoCommit, ending);
            }
        }

        private boolean changedNoRow(Object result) throws SQLException {
            if (Boolean.FALSE.equals(result)) {
                unreadCount = statement.getUpdateCount();
                return unreadCount == 0;
            }
            return result instanceof Number rows && rows.longValue() == 0;
        }
    }
}
