// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.reactive;

import io.nebis.engine.Ending;
import java.util.function.Function;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Looks at the reactive transaction of a subscriber's context. Spring's transactions may be absent. */
public final class ReactiveTransactions {
    private static final boolean AVAILABLE = ClassUtils.isPresent(
            "org.springframework.transaction.ReactiveTransaction", ReactiveTransactions.class.getClassLoader());

    private ReactiveTransactions() { }

    /** Emits whether there is a transaction. */
    public static Mono<Boolean> isActive() {
        return AVAILABLE ? Library.current().hasElement() : Mono.just(false);
    }

    /** Returns whether the current thread has a blocking transaction. */
    public static boolean threadHasTransaction() {
        return AVAILABLE && org.springframework.transaction.support.TransactionSynchronizationManager
                .isActualTransactionActive();
    }

    /** If there is a transaction that may write, calls the listener at its end, which waits for the listener's Mono. */
    public static Mono<Boolean> watch(Function<Ending, Mono<Void>> listener) {
        return AVAILABLE ? Library.watch(listener) : Mono.just(false);
    }

    private static final class Library {
        static Mono<TransactionSynchronizationManager> current() {
            return TransactionSynchronizationManager.forCurrentTransaction()
                    .onErrorComplete(NoTransactionException.class)
                    .filter(current -> current.isActualTransactionActive() && current.isSynchronizationActive());
        }

        static Mono<Boolean> watch(Function<Ending, Mono<Void>> listener) {
            return current().filter(current -> !current.isCurrentTransactionReadOnly())
                    .doOnNext(current -> current.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public Mono<Void> afterCompletion(int status) {
                            return listener.apply(status == STATUS_COMMITTED ? Ending.COMMITTED
                                    : status == STATUS_ROLLED_BACK ? Ending.ROLLED_BACK : Ending.UNDECIDED);
                        }
                    })).hasElement();
        }
    }
}
