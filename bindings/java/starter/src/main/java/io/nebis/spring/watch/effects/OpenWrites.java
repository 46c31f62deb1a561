// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** The writes in a connection's current transaction. Like the connection, it serves one thread at a time. */
final class OpenWrites {
    private final List<Effects.Write> writes = new ArrayList<>(0);
    /** The number of writes before each savepoint. */
    private final Map<Savepoint, Integer> savepoints = new IdentityHashMap<>(0);
    /** The writes from this index on are after every savepoint. */
    private int afterSavepoints;

    /** Returns the entry for a statement. One that is not {@code certain} may have written nothing. */
    Effects.Write add(Effects effects, boolean certain) {
        for (int i = Math.max(afterSavepoints, writes.size() - 2); i < writes.size(); i++) {
            if (writes.get(i).isBy(effects, certain)) {
                return writes.get(i);
            }
        }
        writes.add(effects.wrote(certain));
        return writes.get(writes.size() - 1);
    }

    boolean isEmpty() {
        return writes.isEmpty();
    }

    boolean hasGuardedWrite() {
        return writes.stream().anyMatch(Effects.Write::isGuarded);
    }

    boolean hasWriteFor(WriteMark mark) {
        return writes.stream().anyMatch(write -> write.isEffectOf(mark));
    }

    void setSavepoint(Savepoint savepoint) {
        afterSavepoints = writes.size();
        savepoints.put(savepoint, afterSavepoints);
    }

    void releaseSavepoint(Savepoint savepoint) {
        savepoints.remove(savepoint);
    }

    void rollBackTo(Savepoint savepoint) {
        endFrom(Math.min(savepoints.getOrDefault(savepoint, writes.size()), writes.size()), Writes.NONE);
    }

    void announceCommit() {
        writes.forEach(Effects.Write::announceCommit);
    }

    void end(Writes ending) {
        savepoints.clear();
        endFrom(0, ending);
    }

    private void endFrom(int first, Writes ending) {
        List<Effects.Write> ended = writes.subList(first, writes.size());
        ended.forEach(write -> write.end(ending));
        ended.clear();
        afterSavepoints = first;
    }
}
