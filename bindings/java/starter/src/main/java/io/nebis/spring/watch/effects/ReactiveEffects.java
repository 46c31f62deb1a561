// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** What one Mono has written through R2DBC, including nested attempts. This class is its key in the Reactor context. */
public final class ReactiveEffects implements WriteWatch {
    /** One transaction of a connection. Its fields are written by one thread at a time. */
    static final class Transaction implements Doubts.Transaction {
        /** The watch under which it began, or null. */
        final ReactiveEffects origin;
        volatile Writes ending = Writes.IN_DOUBT;
        volatile int savepointRollbacks;
        volatile boolean open = true;

        Transaction(ReactiveEffects origin) {
            this.origin = origin;
        }

        @Override
        public boolean isOpen() {
            return open;
        }
    }

    /** Stands for the writes whose end is never learned. */
    static final Transaction LOST = new Transaction(null);

    private final ReactiveEffects outer;
    private final ReadOnlyFunctions readOnly;
    private final Doubts doubts;
    /** This is the watch of work without effect. It passes on only what joins a transaction from outside. */
    private final boolean exempts;
    /** The number of statements that may have changed a row, by transaction. The key null stands for auto-commit. */
    private final Map<Transaction, Integer> writes = new HashMap<>();

    /** {@code outer} belongs to the attempt that calls this one, and may be null. */
    public ReactiveEffects(ReactiveEffects outer, DoubtResolver resolver) {
        this(outer, resolver.readOnly(), false);
        // An attempt outlasts a caller that fails, and may write later.
        if (outer != null) {
            outer.count(LOST, 1);
        }
    }

    private ReactiveEffects(ReactiveEffects outer, ReadOnlyFunctions readOnly, boolean exempts) {
        this.outer = outer;
        this.readOnly = readOnly;
        this.exempts = exempts;
        doubts = new Doubts(readOnly);
    }

    /** Returns the watch for a part of the attempt whose own transactions are no effect. */
    public ReactiveEffects withoutEffect() {
        return new ReactiveEffects(this, readOnly, true);
    }

    /** Returns the context for a step. Its writes count for the callers of its request, but not for that. */
    public static Context forStep(Context ofRequest) {
        ReactiveEffects request = ofRequest.getOrDefault(ReactiveEffects.class, null);
        while (request != null && request.exempts) {
            request = request.outer;
        }
        return request == null || request.outer == null ? ofRequest.delete(ReactiveEffects.class)
                : ofRequest.put(ReactiveEffects.class, request.outer);
    }

    /** Call it once, when the attempt's Mono has ended. */
    public void stop() {
        if (outer != null) {
            outer.count(LOST, -1);
        }
    }

    /** Returns how often the transactions with writes have been rolled back to a savepoint. */
    public synchronized int savepointRollbacks() {
        Stream<Transaction> doubtful = doubts.remaining().map(entry -> (Transaction) entry.transaction());
        return Stream.concat(writes.keySet().stream(), doubtful).filter(Objects::nonNull).distinct()
                .mapToInt(one -> one.savepointRollbacks).sum();
    }

    @Override
    public synchronized Writes writes() {
        Writes certain = certainWrites();
        return certain == Writes.NONE && doubts.remaining().findAny().isPresent() ? Writes.POSSIBLE : certain;
    }

    @Override
    public List<String> doubtfulCalls() {
        return doubts.unknownCalls(doubts.remaining());
    }

    /** Does nothing, because it must not block. Subscribe to {@link #resolveDoubtsLater} before. */
    @Override
    public void resolveDoubts() { }

    /** Asks the databases about the statements that may have written, unless another one certainly has. */
    public Mono<Void> resolveDoubtsLater() {
        // Without a doubt, the application may have no R2DBC.
        return Mono.defer(() -> certainWrites() != Writes.NONE || doubts.unsettled().isEmpty() ? Mono.empty()
                : R2dbcInquiries.ask(doubts, readOnly));
    }

    /** Returns whether a statement that may have written has neither committed nor been rolled back. */
    public synchronized boolean hasOpenWrites() {
        return writes.keySet().stream().anyMatch(one -> one != null && one.ending == Writes.IN_DOUBT)
                || doubts.remaining().anyMatch(Doubts.Entry::isOpen);
    }

    synchronized void count(Transaction transaction, int statements) {
        writes.merge(transaction, statements, (before, more) -> before + more == 0 ? null : before + more);
        if (passesOn(transaction)) {
            outer.count(transaction, statements);
        }
    }

    void add(Doubt doubt, Transaction transaction, Supplier<Writes> ending) {
        doubts.add(new Doubts.Entry(doubt, transaction, ending));
        if (passesOn(transaction)) {
            outer.add(doubt, transaction, ending);
        }
    }

    private boolean passesOn(Transaction transaction) {
        if (!exempts) {
            return outer != null;
        }
        return transaction != null && transaction != LOST
                && Stream.iterate(transaction.origin, Objects::nonNull, watch -> watch.outer).noneMatch(this::equals);
    }

    private synchronized Writes certainWrites() {
        List<Writes> endings = writes.keySet().stream()
                .map(one -> one == null ? Writes.COMMITTED : one.ending).toList();
        return Stream.of(Writes.COMMITTED, Writes.IN_DOUBT).filter(endings::contains).findFirst().orElse(Writes.NONE);
    }
}
