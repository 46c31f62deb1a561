// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;

/** A pool below Nebis's watch that notes what one thread sends to the server. */
public class RecordingPool extends HikariDataSource {
    static final AtomicInteger QUERY_TIMEOUTS = new AtomicInteger();

    private static final Set<String> ROUND_TRIPS = Set.of("setSavepoint", "releaseSavepoint", "rollback", "commit");
    private static final ThreadLocal<List<String>> SENT = new ThreadLocal<>();
    private static final ThreadLocal<UnaryOperator<String>> REWRITE = ThreadLocal.withInitial(UnaryOperator::identity);
    private static final ThreadLocal<List<String>> LOGIN = new ThreadLocal<>();
    private static final ThreadLocal<DruidDataSource> WALLED = new ThreadLocal<>();

    /** Returns each connection that the work takes, each statement, and each command for a transaction. */
    static List<String> record(Runnable work) {
        List<String> sent = new ArrayList<>();
        SENT.set(sent);
        try {
            work.run();
        } finally {
            SENT.remove();
        }
        return sent;
    }

    /** Makes the server refuse the queries of the catalog. */
    static void withBrokenCatalog(Runnable work) {
        withRewrite(sql -> sql.replace("pg_catalog.", "missing.").replace("information_schema.", "missing."), work);
    }

    /** Changes each statement of the work on its way to the server. */
    static void withRewrite(UnaryOperator<String> rewrite, Runnable work) {
        REWRITE.set(rewrite);
        try {
            work.run();
        } finally {
            REWRITE.remove();
        }
    }

    /** Gives the work new connections of another user. */
    static void withLogin(String user, String password, Runnable work) {
        LOGIN.set(List.of(user, password));
        try {
            work.run();
        } finally {
            LOGIN.remove();
        }
    }

    /** Gives the work the connections of a Druid pool with its SQL firewall. */
    void behindWall(Runnable work) throws SQLException {
        try (DruidDataSource druid = new DruidDataSource()) {
            druid.setUrl(getJdbcUrl());
            druid.setUsername(getUsername());
            druid.setPassword(getPassword());
            druid.setFilters("wall");
            WALLED.set(druid);
            work.run();
        } finally {
            WALLED.remove();
        }
    }

    @Override
    public Connection getConnection() throws SQLException {
        if (WALLED.get() != null) {
            return WALLED.get().getConnection();
        }
        List<String> login = LOGIN.get();
        if (login != null) {
            return DriverManager.getConnection(getJdbcUrl().split("\\?")[0], login.get(0), login.get(1));
        }
        note("connect");
        return (Connection) observe(super.getConnection(), Connection.class, null);
    }

    private static Object observe(Object target, Class<?> type, String prepared) {
        ProxyFactory factory = new ProxyFactory(type, (MethodInterceptor) call -> {
            String name = call.getMethod().getName();
            Object[] arguments = call.getArguments();
            String sql = arguments.length > 0 && arguments[0] instanceof String text ? text : null;
            if (name.startsWith("execute") && sql != null) {
                arguments[0] = REWRITE.get().apply(sql);
            }
            if (name.startsWith("execute") || ROUND_TRIPS.contains(name)) {
                note(sql != null ? sql : prepared != null ? prepared : name);
            }
            if (name.equals("setQueryTimeout")) {
                QUERY_TIMEOUTS.incrementAndGet();
            }
            Object result = call.proceed();
            return result instanceof Statement && type == Connection.class
                    ? observe(result, call.getMethod().getReturnType(), sql) : result;
        });
        factory.setTarget(target);
        factory.setOpaque(true);
        return factory.getProxy();
    }

    private static void note(String what) {
        if (SENT.get() != null) {
            SENT.get().add(what);
        }
    }
}
