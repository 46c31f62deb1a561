// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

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

    void add(Effects effects) {
        if (writes.size() <= afterSavepoints || !writes.get(writes.size() - 1).isBy(effects)) {
            writes.add(effects.wrote());
        }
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
