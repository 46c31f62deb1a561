// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.Doubt;
import io.nebis.spring.watch.sql.Inquiry;
import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import io.nebis.spring.watch.sql.SqlStatement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The doubtful statements of one attempt. Any thread may use it. */
final class Doubts {
    private static final int MAX_ENTRIES = 512;
    private static final int MAX_NAMED_CALLS = 5;

    /** The transaction of a statement, or its part since a savepoint. */
    interface Transaction {
        boolean isOpen();
    }

    /** {@code transaction} is null for auto-commit. {@code ending} gives IN_DOUBT while the transaction is open. */
    record Entry(Doubt doubt, Transaction transaction, Supplier<Writes> ending) {
        boolean isOpen() {
            return transaction != null && transaction.isOpen();
        }

        /** Returns whether another entry would add nothing to this one. */
        private boolean covers(Entry other) {
            if (doubt.isSettled() || !doubt.identity().equals(other.doubt.identity())) {
                return false;
            }
            Writes own = ending.get();
            return own != Writes.NONE && transaction == other.transaction || own == Writes.COMMITTED && !other.isOpen();
        }
    }

    /** Doubts for one {@link Inquiry}: those of one open transaction, or the others of one database. */
    record Group(List<Doubt> doubts, boolean isOpen) {
        Stream<Doubt.Session> sessions() {
            return doubts.stream().map(Doubt::session).distinct();
        }

        Object database() {
            return doubts.get(0).session().database();
        }
    }

    private final ReadOnlyFunctions readOnly;
    private final List<Entry> entries = new ArrayList<>(0);
    /** The statements that have found the list full. Only some of them try to make room. */
    private int skipped;
    private boolean overflowed;

    Doubts(ReadOnlyFunctions readOnly) {
        this.readOnly = readOnly;
    }

    /** Beyond the limit, only the text of a statement decides, and one entry stands for all that remain doubtful. */
    synchronized void add(Entry entry) {
        if (entries.stream().anyMatch(known -> known.covers(entry))) {
            return;
        }
        if (entries.size() >= MAX_ENTRIES && skipped++ % MAX_ENTRIES == 0) {
            compact();
            skipped = entries.size() < MAX_ENTRIES ? 0 : skipped;
        }
        if (entries.size() < MAX_ENTRIES) {
            entries.add(entry);
        } else if (!overflowed && entry.doubt().remains(readOnly)) {
            overflowed = true;
            Doubt rest = new Doubt(SqlStatement.UNSEEN, entry.doubt().session());
            rest.settle(true);
            entries.add(new Entry(rest, null, () -> Writes.COMMITTED));
        }
    }

    /** Returns those about which the server has not been asked, unless they were rolled back. */
    List<Group> unsettled() {
        Map<Object, Group> groups = new LinkedHashMap<>();
        current().filter(entry -> !entry.doubt().isSettled()).forEach(entry -> {
            boolean open = entry.isOpen();
            Doubt.Session session = entry.doubt().session();
            groups.computeIfAbsent(open ? session : session.database(), key -> new Group(new ArrayList<>(), open))
                    .doubts().add(entry.doubt());
        });
        return List.copyOf(groups.values());
    }

    /** Returns those that may have written. */
    Stream<Entry> remaining() {
        return current().filter(entry -> entry.doubt().remains(readOnly));
    }

    /** Returns a few names of functions, for a message. The text of a statement may have secrets. */
    List<String> unknownCalls(Stream<Entry> remaining) {
        return remaining.flatMap(entry -> entry.doubt().statement().calls().stream())
                .filter(call -> !call.builtIn() && !readOnly.include(call)).map(SqlStatement.Call::name)
                .filter(name -> name.matches("\\w{1,64}")).distinct().sorted().limit(MAX_NAMED_CALLS).toList();
    }

    /** Drops what was rolled back, and the repetitions of a statement in transactions that have committed. */
    private void compact() {
        Set<List<Object>> committed = new HashSet<>();
        entries.removeIf(entry -> entry.ending().get() == Writes.NONE || entry.ending().get() == Writes.COMMITTED
                && !entry.doubt().isSettled() && !committed.add(entry.doubt().identity()));
    }

    private synchronized Stream<Entry> current() {
        return List.copyOf(entries).stream().filter(entry -> entry.ending().get() != Writes.NONE);
    }
}
