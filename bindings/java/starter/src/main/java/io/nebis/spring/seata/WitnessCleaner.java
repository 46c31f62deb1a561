// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes the witnesses of records that are SUCCESS, after a delay and in batches. It is not thread-safe. */
final class WitnessCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(WitnessCleaner.class);
    private static final int MAX_WAITING = 200_000;
    private static final int BATCH = 250;

    private final WitnessTables tables;
    private final Duration delay;
    private final Deque<Entry> waiting = new ArrayDeque<>();
    private boolean failing;

    private record Entry(Witness witness, long since) { }

    WitnessCleaner(WitnessTables tables, Duration delay) {
        this.tables = tables;
        this.delay = delay;
    }

    /** If too many are waiting, the witness stays in its table. */
    void schedule(Witness witness) {
        if (waiting.size() < MAX_WAITING) {
            waiting.add(new Entry(witness, System.nanoTime()));
        }
    }

    /** Deletes the witnesses that are due, or all of them. */
    void clean(boolean all) {
        try {
            while (deleteBatch(all ? 0 : delay.toNanos())) {
                failing = false;
            }
        } catch (SQLException | RuntimeException e) {
            if (!failing) {
                LOG.warn("Old rows of nebis_witness cannot be deleted: {}", e.toString());
            }
            failing = true;
        }
    }

    private boolean deleteBatch(long minimumAgeNanos) throws SQLException {
        long now = System.nanoTime();
        List<Entry> due = waiting.stream().limit(BATCH).takeWhile(entry -> now - entry.since() >= minimumAgeNanos)
                .toList();
        Map<String, List<String>> keys = new HashMap<>();
        for (Entry entry : due) {
            Witness witness = entry.witness();
            keys.computeIfAbsent(witness.database(), unused -> new ArrayList<>())
                    .addAll(List.of(witness.text(), witness.completionKey()));
        }
        for (var database : keys.entrySet()) {
            tables.delete(database.getKey(), database.getValue());
        }
        due.forEach(unused -> waiting.remove());
        return !due.isEmpty();
    }
}
