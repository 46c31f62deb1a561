// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlErrors;
import io.nebis.spring.watch.sql.SqlStatement;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;

/** Reports a connection's writes, commits and rollbacks. Only its guard and its marks can make a call fail. */
final class WatchedConnection implements InvocationHandler, Doubt.Session {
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

    private static final Pattern READS_LAST_RESULT = Pattern.compile("(?i)(row_count|found_rows)\\s*\\("
            + "|^\\s*(show\\s+(warnings|errors)|get\\s+diagnostics)|@@(warning|error)_count");
    private static final Set<String> ENDS_CALL =
            Set.of("commit", "rollback", "setAutoCommit", "setSavepoint", "releaseSavepoint", "close");

    private final Connection target;
    private final OpenWrites open = new OpenWrites();
    private final CommitGuard guard = new CommitGuard();
    private final PendingMarks marks;
    private final List<Consumer<Writes>> endListeners = new ArrayList<>(0);
    /** These are null until a statement is watched. */
    private SqlDialect dialect;
    private String url;
    /** The thread that last ran a watched statement. */
    private volatile Thread user;
    /** Nothing has run since the last commit or rollback. */
    private boolean idle;
    /** The application has an object through which it can begin a transaction unseen. */
    private boolean unwrapped;
    /** The last statement, if it may have ended the transaction and the server has not been asked yet. */
    private ProcedureCall procedure;
    private boolean procedureFollowsWrite;
    /** The global transaction whose rollback would undo the running statement, or null. */
    private String globalId;

    private WatchedConnection(Connection target) {
        this.target = target;
        marks = new PendingMarks(target);
    }

    /** {@code declared} is the type that the data source returns; Druid's is a class. The probe may be null. */
    static Connection wrap(Connection target, Class<?> declared, ConnectionProbe probe) {
        Effects current = Effects.current();
        if (current != null) {
            current.connectionOpened(true);
        }
        if (current != null && IdGenerators.areOpeningConnection()) {
            return target;
        }
        if (Proxy.isProxyClass(target.getClass()) && Proxy.getInvocationHandler(target) instanceof WatchedConnection) {
            return target;
        }
        if (DYNAMIC.equals(target.getClass().getName())) {
            DirectFieldAccessor fields = new DirectFieldAccessor(target);
            fields.setPropertyValue("connection",
                    wrap((Connection) fields.getPropertyValue("connection"), Connection.class, probe));
            return target;
        }
        WatchedConnection watch = new WatchedConnection(probe == null ? target : probe.probe(target, declared));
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
        try {
            return invokeWatched(proxy, method, arguments);
        } finally {
            if (!endListeners.isEmpty() && "close".equals(method.getName())) {
                tellListeners(Writes.IN_DOUBT);
            }
        }
    }

    /** Returns false if the transaction has no write that could end. */
    boolean whenTransactionEnds(Consumer<Writes> listener) {
        return user == Thread.currentThread() && !open.isEmpty() && endListeners.add(listener);
    }

    private void tellListeners(Writes ending) {
        List<Consumer<Writes>> waiting = List.copyOf(endListeners);
        endListeners.clear();
        for (Consumer<Writes> listener : waiting) {
            try {
                listener.accept(ending);
            } catch (RuntimeException failure) {
                LogFactory.getLog(WatchedConnection.class).error("A result could not be recorded", failure);
            }
        }
    }

    private Object invokeWatched(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (procedure != null && ENDS_CALL.contains(name)) {
            settleProcedure();
        }
        if ("commit".equals(name) || "setAutoCommit".equals(name) && (Boolean) arguments[0]) {
            return commit(method, arguments);
        }
        if ("rollback".equals(name) && method.getParameterCount() == 0) {
            rollBack();
            return null;
        }
        marks.beforeCall(name, arguments);
        Object result = call(proxy, target, method, arguments);
        if (result instanceof Statement statement && method.getReturnType().isInterface()) {
            return proxy(statement, new WatchedStatement(this, statement, proxy, arguments));
        }
        switch (name) {
            case "setSavepoint" -> {
                used();
                open.setSavepoint((Savepoint) result);
            }
            case "releaseSavepoint" -> open.releaseSavepoint((Savepoint) arguments[0]);
            case "rollback" -> open.rollBackTo((Savepoint) arguments[0]);
            case "unwrap" -> losesSight();
            default -> { }
        }
        return result;
    }

    /** A commit that fails may have been applied, unless the server has refused it. */
    private Object commit(Method method, Object[] arguments) throws Throwable {
        SQLException objection = guard.objection(target, dialect);
        if (objection != null) {
            rollBack();
            throw objection;
        }
        guard.transactionEnded();
        announceCommit();
        try {
            marks.beforeCommit(open);
        } catch (SQLException | RuntimeException unmarked) {
            marks.transactionEnded(Writes.NONE);
            rollBack();
            throw unmarked;
        }
        Writes ending = Writes.IN_DOUBT;
        try {
            Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
            ending = Writes.COMMITTED;
            idle = true;
            return result;
        } catch (SQLException failure) {
            noteFailure(failure);
            ending = SqlErrors.wasRefused(failure, dialect) ? Writes.NONE : ending;
            throw failure;
        } finally {
            open.end(ending);
            marks.transactionEnded(ending);
            tellListeners(ending);
        }
    }

    /** The server rolls back the transaction of a connection that has ended. */
    private void rollBack() throws SQLException {
        try {
            target.rollback();
            guard.transactionEnded();
            marks.transactionEnded(Writes.NONE);
            idle = true;
        } catch (SQLException failure) {
            if (target.isClosed() || Objects.toString(failure.getSQLState(), "").startsWith("08")
                    || target.unwrap(Connection.class).isClosed()) {
                open.end(Writes.NONE);
                marks.transactionEnded(Writes.NONE);
            }
            throw failure;
        }
        open.end(Writes.NONE);
        tellListeners(Writes.NONE);
    }

    @Override
    public SqlDialect dialect() {
        identify();
        return dialect;
    }

    @Override
    public Object database() {
        identify();
        return url;
    }

    boolean isAutoCommit() throws SQLException {
        return target.getAutoCommit();
    }

    /** Notes that a statement runs, whether or not it is watched. */
    void used() {
        idle = false;
    }

    /** Returns the connection if this thread still has it and the state of its transaction is known, or else null. */
    Connection usableConnection() {
        try {
            return user == Thread.currentThread() && !target.isClosed()
                    && (!open.isEmpty() || target.getAutoCommit() || isBetweenTransactions()) ? target : null;
        } catch (SQLException closed) {
            return null;
        }
    }

    /** Returns whether a query would begin a transaction that holds nothing of the application. */
    boolean isBetweenTransactions() throws SQLException {
        return idle && !unwrapped && !target.getAutoCommit();
    }

    /** The application has taken an object that can write unseen, such as PostgreSQL's COPY API. */
    void losesSight() throws SQLException {
        unwrapped = true;
        Effects effects = watcher();
        if (effects != null) {
            beforeStatement(effects, SqlStatement.UNSEEN, target.getAutoCommit());
            report(effects, target.getAutoCommit(), Writes.COMMITTED, new Doubt(SqlStatement.UNSEEN, this));
        }
    }

    /** Returns the attempt to which this thread's statements belong, or null. */
    Effects watcher() {
        Effects effects = Effects.current();
        return effects == null || effects.isIgnoring() || JdbcInquiries.isAsking() ? null : effects;
    }

    /** If it throws, the statement must not run. Run the result if it has changed no row. */
    Runnable beforeStatement(Effects effects, SqlStatement sql, boolean autoCommit) throws SQLException {
        marks.beforeStatement(effects, sql, dialect(), autoCommit);
        globalId = GlobalWrites.undoing(sql, target);
        return LastingWrites.before(sql, this, autoCommit, effects.readOnlyFunctions());
    }

    /** Prepares for statements that may end the open transaction unseen. If it throws, they must not run. */
    void watchProcedures(Effects effects, List<SqlStatement> statements) {
        List<SqlStatement> calls = dialect() != SqlDialect.MYSQL ? List.of() : statements.stream()
                .filter(one -> !one.atomic() && one.mayWriteUncounted(effects.readOnlyFunctions())).toList();
        if (calls.isEmpty()) {
            return;
        }
        settleProcedure();
        procedureFollowsWrite = open.hasGuardedWrite();
        procedure = ProcedureCall.begin(target, calls, procedureFollowsWrite);
        if (procedure != null && procedure.mayCommit()) {
            // After the call, it would be too late for a crash.
            calls.forEach(one -> report(effects, false, Writes.IN_DOUBT, new Doubt(one, this)));
            announceCommit();
        }
    }

    /** The questions wait until the application has read all that the procedure has left in the session. */
    void settleProcedureBefore(List<String> texts) {
        if (procedure != null && texts.stream().filter(Objects::nonNull).noneMatch(READS_LAST_RESULT.asPredicate())) {
            settleProcedure();
        }
    }

    void settleProcedure() {
        if (procedure == null) {
            return;
        }
        ProcedureCall.Outcome outcome = procedure.end();
        procedure = null;
        if (outcome.discarded() && procedureFollowsWrite) {
            guard.discarded();
        }
        if (outcome.durable() != Writes.NONE) {
            open.end(outcome.durable());
        }
    }

    /** Notes a statement. {@code doubt} is null if it has certainly written, or would have if its reply had come. */
    void report(Effects effects, boolean autoCommit, Writes ending, Doubt doubt) {
        user = Thread.currentThread();
        Effects.Write write = autoCommit ? effects.wrote(doubt == null) : open.add(effects, doubt == null);
        for (Effects one = effects; one != null && !autoCommit; one = one.outer()) {
            one.lastSession = this;
        }
        write.belongsTo(globalId);
        if (autoCommit) {
            write.end(ending);
        }
        if (doubt != null) {
            write.add(doubt);
        }
        if (autoCommit && ending != Writes.NONE) {
            write.announceCommit();
        }
    }

    /** Notes the error of any statement, including one by the caller of a protected method. */
    void statementFailed(SQLException failure) {
        noteFailure(failure);
        if (open.hasGuardedWrite()) {
            guard.failed(failure, dialect());
        }
    }

    void announceCommit() {
        open.announceCommit();
    }

    /** A statement has ended the transaction, as COMMIT does, and DDL on MySQL. */
    void transactionEnded(Writes ending) {
        open.end(ending);
    }

    private void noteFailure(SQLException failure) {
        Effects effects = watcher();
        if (effects != null && SqlErrors.isTransient(failure)) {
            effects.failedTransiently();
        }
    }

    /** Drivers know both answers without asking the server. */
    private void identify() {
        if (dialect != null) {
            return;
        }
        try {
            DatabaseMetaData server = target.getMetaData();
            url = String.valueOf(server.getURL());
            dialect = SqlDialect.of(server.getDatabaseProductName());
        } catch (SQLException | RuntimeException unsupported) {
            url = "";
            dialect = SqlDialect.OTHER;
        }
    }

    static Connection targetOf(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                && Proxy.getInvocationHandler(connection) instanceof WatchedConnection own ? own.target : connection;
    }

    private static Object proxy(Object target, InvocationHandler handler) {
        return Proxy.newProxyInstance(target.getClass().getClassLoader(), INTERFACES.get(target.getClass()), handler);
    }

    static Object call(Object proxy, Object target, Method method, Object[] arguments) throws Throwable {
        return "equals".equals(method.getName()) && arguments[0] == proxy ? Boolean.TRUE
                : AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
    }
}
