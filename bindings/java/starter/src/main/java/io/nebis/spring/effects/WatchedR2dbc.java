// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import io.nebis.spring.json.Supertypes;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcDataIntegrityViolationException;
import io.r2dbc.spi.R2dbcException;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.reactivestreams.Publisher;
import org.springframework.aop.support.AopUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Reports an R2DBC connection's writes to the {@link ReactiveEffects} of whoever subscribes to them. */
final class WatchedR2dbc {
    private static final ClassValue<Class<?>[]> INTERFACES = new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> type) {
            return Supertypes.of(type).values().stream()
                    .filter(one -> one.isInterface() && Modifier.isPublic(one.getModifiers())).toArray(Class<?>[]::new);
        }
    };

    /** Sees what a method has returned, and returns it or a replacement. */
    private interface Observer {
        Object returned(String method, Object[] arguments, Object result);
    }

    /** Null in auto-commit mode. */
    private volatile ReactiveEffects.Transaction transaction;

    private WatchedR2dbc() { }

    static boolean isFactory(Object bean) {
        return bean instanceof ConnectionFactory;
    }

    /** Takes what {@link ConnectionFactory#create} returns. */
    static Object wrap(Object connections) {
        return transform(connections, all -> all.map(one -> observe(one, new WatchedR2dbc()::onConnection)));
    }

    private Object onConnection(String method, Object[] arguments, Object result) {
        return switch (method) {
            case "beginTransaction" -> onSuccess(result, () -> transaction = new ReactiveEffects.Transaction());
            // A commit that fails may have been applied, so a rollback after it proves nothing.
            case "commitTransaction", "setAutoCommit" -> transform(result, all -> Flux.defer(() -> {
                ReactiveEffects.Transaction ending = transaction;
                transaction = null;
                return ending == null ? all : all.doOnComplete(() -> ending.ending = Writes.COMMITTED);
            }));
            case "rollbackTransaction" -> onSuccess(result, () -> {
                Optional.ofNullable(transaction).ifPresent(open -> open.ending = Writes.NONE);
                transaction = null;
            });
            case "rollbackTransactionToSavepoint" ->
                    onSuccess(result, () -> Optional.ofNullable(transaction).map(open -> open.savepointRollbacks++));
            case "createStatement" -> watchStatement(result, SqlKind.of((String) arguments[0]));
            case "createBatch" -> watchStatement(result, SqlKind.OTHER);
            default -> result;
        };
    }

    private Object watchStatement(Object statement, SqlKind kind) {
        AtomicBoolean counted = new AtomicBoolean(kind == SqlKind.COUNTED_WRITE);
        return kind == SqlKind.READ ? statement : observe(statement, (method, arguments, result) -> {
            if ("add".equals(method)) {
                counted.set(false); // it runs several times
            }
            return !"execute".equals(method) ? result : transform(result, results -> Flux.deferContextual(context ->
                    context.hasKey(ReactiveEffects.class)
                            ? write(results, context.get(ReactiveEffects.class), counted.get()) : results));
        });
    }

    /** A statement counts as a write until the server reports that it changed no row, or refuses it. */
    private Flux<Object> write(Flux<Object> results, ReactiveEffects effects, boolean counted) {
        ReactiveEffects.Transaction within = transaction;
        effects.count(within, 1);
        AtomicBoolean undecided = new AtomicBoolean(true);
        Consumer<Writes> decide = ending -> {
            if (undecided.getAndSet(false) && ending != Writes.COMMITTED) {
                effects.count(within, -1);
                if (ending == Writes.IN_DOUBT) {
                    effects.count(within == null ? ReactiveEffects.LOST : within, 1);
                }
            }
        };
        Consumer<Throwable> failed = failure -> decide.accept(counted && wasRefused(failure) ? Writes.NONE
                : Writes.IN_DOUBT);
        Observer counts = (method, arguments, result) -> transform(result, values -> values
                .doOnNext(value -> decide.accept(counted && "getRowsUpdated".equals(method)
                        && ((Number) value).longValue() == 0 ? Writes.NONE : Writes.COMMITTED))
                .doOnError(failed));
        return results.doOnError(failed).map(result -> observe(result, counts));
    }

    private static boolean wasRefused(Throwable failure) {
        return failure instanceof R2dbcDataIntegrityViolationException
                || failure instanceof R2dbcException error
                && SqlKind.wasRefused(error.getSqlState(), error.getErrorCode());
    }

    private static Object onSuccess(Object publisher, Runnable action) {
        return transform(publisher, all -> all.doOnComplete(action));
    }

    /** Drivers declare Mono or Flux as their return types, so the kind is kept. */
    private static Object transform(Object result, UnaryOperator<Flux<Object>> operator) {
        if (!(result instanceof Publisher<?> publisher)) {
            return result;
        }
        Flux<Object> changed = operator.apply(Flux.from(publisher));
        return result instanceof Mono ? Mono.fromDirect(changed) : changed;
    }

    private static Object observe(Object target, Observer observer) {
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
