// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.SqlDialect;
import io.nebis.spring.watch.sql.SqlStatement;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.reactivestreams.Publisher;
import org.springframework.aop.support.AopUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Reports an R2DBC connection's writes to the {@link ReactiveEffects} of whoever subscribes to them. */
final class WatchedR2dbc implements Doubt.Session {
    private static final ClassValue<Class<?>[]> INTERFACES = new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> type) {
            return Supertypes.of(type).values().stream()
                    .filter(one -> one.isInterface() && Modifier.isPublic(one.getModifiers())).toArray(Class<?>[]::new);
        }
    };

    /** Sees what a method has returned, and returns it or a replacement. */
    interface Observer {
        Object returned(String method, Object[] arguments, Object result);
    }

    private final Connection target;
    /** The factory that has made the connection, and the context in which one that routes has chosen it. */
    private final ConnectionFactory factory;
    private final ContextView context;
    /** It is kept from the first watched statement, because a closed connection has no metadata. */
    private volatile SqlDialect dialect;
    /** Null in auto-commit mode. */
    private volatile ReactiveEffects.Transaction transaction;

    private WatchedR2dbc(Connection target, ConnectionFactory factory, ContextView context) {
        this.target = target;
        this.factory = factory;
        this.context = context;
    }

    static boolean isFactory(Object bean) {
        return bean instanceof ConnectionFactory;
    }

    /** Takes a factory and what its {@link ConnectionFactory#create} has returned. */
    static Object wrap(Object factory, Object connections) {
        return transform(connections, all -> Flux.deferContextual(context -> all.map(one ->
                observe(one, new WatchedR2dbc((Connection) one, (ConnectionFactory) factory, context)::onConnection))));
    }

    @Override
    public SqlDialect dialect() {
        if (dialect == null) {
            dialect = SqlDialect.of(target.getMetadata().getDatabaseProductName());
        }
        return dialect;
    }

    /** Only a driver's or a pool's factory is known to lead each connection to the same database. */
    @Override
    public Object database() {
        return factory.getClass().getName().startsWith("io.r2dbc.") ? factory : this;
    }

    /** Returns null unless a transaction is open. */
    Connection connectionInTransaction() {
        return transaction == null ? null : target;
    }

    /** Opens a connection to the same database. */
    Mono<Connection> newConnection() {
        return Mono.<Connection>defer(() -> Mono.from(factory.create())).contextWrite(context);
    }

    /** A statement commits the transaction, as DDL does on MySQL. A later rollback then undoes nothing. */
    void commitsImplicitly() {
        Optional.ofNullable(endTransaction()).ifPresent(ended -> ended.ending = Writes.COMMITTED);
    }

    private Object onConnection(String method, Object[] arguments, Object result) {
        return switch (method) {
            case "beginTransaction" -> transform(result, all -> Flux.deferContextual(caller -> all.doOnComplete(() ->
                    transaction = new ReactiveEffects.Transaction(caller.getOrDefault(ReactiveEffects.class, null)))));
            // A commit that fails may have been applied, so a rollback after it proves nothing.
            case "commitTransaction", "setAutoCommit" -> transform(result, all -> Flux.defer(() -> {
                ReactiveEffects.Transaction ending = endTransaction();
                return ending == null ? all : all.doOnComplete(() -> ending.ending = Writes.COMMITTED);
            }));
            case "rollbackTransaction" -> onSuccess(result, () ->
                    Optional.ofNullable(endTransaction()).ifPresent(ended -> ended.ending = Writes.NONE));
            case "rollbackTransactionToSavepoint" ->
                    onSuccess(result, () -> Optional.ofNullable(transaction).map(open -> open.savepointRollbacks++));
            case "close" -> transform(result, all -> all.doOnSubscribe(subscription -> endTransaction()));
            case "createStatement" -> watchStatement(result, new ArrayList<>(List.of((String) arguments[0])), true);
            case "createBatch" -> watchStatement(result, new ArrayList<>(), false);
            default -> result;
        };
    }

    /** Returns the transaction that was open, or null. */
    private ReactiveEffects.Transaction endTransaction() {
        ReactiveEffects.Transaction ended = transaction;
        transaction = null;
        if (ended != null) {
            ended.open = false;
        }
        return ended;
    }

    private Object watchStatement(Object statement, List<String> texts, boolean isStatement) {
        AtomicBoolean single = new AtomicBoolean(isStatement);
        return observe(statement, (method, arguments, result) -> {
            if ("add".equals(method)) {
                single.set(false); // it runs several times
                if (!isStatement) {
                    texts.add((String) arguments[0]);
                }
            }
            return !"execute".equals(method) ? result : transform(result, results -> Flux.deferContextual(caller ->
                    caller.hasKey(ReactiveEffects.class)
                            ? watch(results, caller.get(ReactiveEffects.class), texts, single.get()) : results));
        });
    }

    private Flux<Object> watch(Flux<Object> results, ReactiveEffects effects, List<String> texts, boolean single) {
        List<SqlStatement> statements = texts.stream().map(text -> SqlStatement.of(text, dialect())).toList();
        return new R2dbcExecution(this, effects, transaction, statements, single).watch(results);
    }

    private static Object onSuccess(Object publisher, Runnable action) {
        return transform(publisher, all -> all.doOnComplete(action));
    }

    /** Drivers declare Mono or Flux as their return types, so the kind is kept. */
    static Object transform(Object result, UnaryOperator<Flux<Object>> operator) {
        if (!(result instanceof Publisher<?> publisher)) {
            return result;
        }
        Flux<Object> changed = operator.apply(Flux.from(publisher));
        return result instanceof Mono ? Mono.fromDirect(changed) : changed;
    }

    static Object observe(Object target, Observer observer) {
        return Proxy.newProxyInstance(target.getClass().getClassLoader(), INTERFACES.get(target.getClass()),
                (proxy, method, arguments) -> {
                    if ("equals".equals(method.getName())) {
                        return arguments[0] == proxy;
                    }
                    Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
                    boolean fluent = result == target && method.getReturnType().isInterface();
                    return observer.returned(method.getName(), arguments, fluent ? proxy : result);
                });
    }
}
