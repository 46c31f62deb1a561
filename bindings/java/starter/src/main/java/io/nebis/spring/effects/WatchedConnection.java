// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.spring.json.Supertypes;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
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
    private final Effects effects;

    private WatchedConnection(Connection target, Effects effects) {
        this.target = target;
        this.effects = effects;
    }

    /** {@code declared} is the type that the data source returns; Druid's is a class. */
    static Connection wrap(Connection target, Class<?> declared, Effects effects) {
        effects.connectionOpened(true);
        if (Proxy.isProxyClass(target.getClass())
                && Proxy.getInvocationHandler(target) instanceof WatchedConnection known && known.effects == effects) {
            return target;
        }
        if (DYNAMIC.equals(target.getClass().getName())) {
            DirectFieldAccessor fields = new DirectFieldAccessor(target);
            fields.setPropertyValue("connection",
                    wrap((Connection) fields.getPropertyValue("connection"), Connection.class, effects));
            return target;
        }
        WatchedConnection watch = new WatchedConnection(target, effects);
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
            effects.ended(this, false); // also a commit that fails may have been applied
        }
        if ("rollback".equals(name) && method.getParameterCount() == 0) {
            rollBack();
            return null;
        }
        Object result = call(proxy, target, method, arguments);
        return result instanceof Statement statement && method.getReturnType().isInterface()
                ? proxy(statement, new WatchedStatement(statement, proxy, sqlOf(arguments, null))) : result;
    }

    /** The server rolls back the transaction of a connection that has ended. */
    private void rollBack() throws SQLException {
        try {
            target.rollback();
        } catch (SQLException failure) {
            if (target.isClosed() || Objects.toString(failure.getSQLState(), "").startsWith("08")
                    || target.unwrap(Connection.class).isClosed()) {
                effects.ended(this, true);
            }
            throw failure;
        }
        effects.ended(this, true);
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
        /** Some drivers give the count only once, so it is kept for the application. */
        private Integer unreadCount;

        WatchedStatement(Statement statement, Object connection, String prepared) {
            this.statement = statement;
            this.connection = connection;
            this.prepared = prepared;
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
            SqlKind kind = name.startsWith("execute") ? SqlKind.of(sqlOf(arguments, prepared)) : SqlKind.READ;
            return kind == SqlKind.READ ? call(proxy, statement, method, arguments)
                    : write(method, arguments, kind == SqlKind.COUNTED_WRITE && !name.endsWith("Batch"));
        }

        private Object write(Method method, Object[] arguments, boolean counted) throws Throwable {
            boolean commitsAtOnce = target.getAutoCommit();
            boolean changed = true;
            try {
                Object result = AopUtils.invokeJoinpointUsingReflection(statement, method, arguments);
                if (counted && Boolean.FALSE.equals(result)) {
                    unreadCount = statement.getUpdateCount();
                    changed = unreadCount != 0;
                } else if (counted && result instanceof Number rows) {
                    changed = rows.longValue() != 0;
                }
                return result;
            } catch (SQLException failure) {
                changed = !counted || !SqlKind.wasRefused(failure.getSQLState(), failure.getErrorCode());
                throw failure;
            } finally {
                if (changed && commitsAtOnce) {
                    Objects.requireNonNullElse(Effects.current(), effects).committed();
                } else if (changed) {
                    effects.wrote(WatchedConnection.this);
                }
            }
        }
    }
}
