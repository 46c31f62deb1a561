// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import io.nebis.bench.Orders.Order;
import io.nebis.bench.Orders.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.springframework.jdbc.core.JdbcTemplate;

/** Measures new requests one at a time, so that none waits for another or shares a commit with it. */
final class SingleCaller {
    /** Selects these measurements in {@code --contestants}. */
    static final String NAME = "single-caller";
    /** Search entries are written in the background, at most about five seconds apart. */
    private static final Duration BACKGROUND_WRITES = Duration.ofSeconds(6);
    /** Turns are short, so that a slow spell of the disk affects all contestants alike. */
    private static final int REQUESTS_PER_TURN = 5;

    /** For each round, the median time of a request minus that of the unprotected transaction. */
    record AddedMillis(List<Double> starter, List<Double> byHand) {
    }

    record Usage(double commits, double bytes) {
        Usage minus(Usage other) {
            return new Usage(commits - other.commits, bytes - other.bytes);
        }
    }

    private final Contest contest;
    private final JdbcTemplate jdbc;
    private final Options options;

    SingleCaller(Contest contest, JdbcTemplate jdbc, Options options) {
        this.contest = contest;
        this.jdbc = jdbc;
        this.options = options;
    }

    AddedMillis addedMillis(Orders orders) throws InterruptedException {
        AddedMillis added = new AddedMillis(new ArrayList<>(), new ArrayList<>());
        for (int round = 0; round < options.rounds(); round++) {
            List<Double> starter = new ArrayList<>();
            List<Double> unprotected = new ArrayList<>();
            List<Double> byHand = new ArrayList<>();
            Jit.awaitIdle();
            for (int turn = 0; turn < (options.quick() ? 4 : 20); turn++) {
                starter.addAll(timeTurn(orders::starter));
                unprotected.addAll(timeTurn(orders::unprotected));
                byHand.addAll(timeTurn(orders::byHand));
            }
            added.starter().add(Report.median(starter) - Report.median(unprotected));
            added.byHand().add(Report.median(byHand) - Report.median(unprotected));
        }
        return added;
    }

    /** Returns the commits and the stored bytes for one request. It needs PostgreSQL. */
    Usage usage(Function<Order, Receipt> method) throws InterruptedException {
        int requests = options.quick() ? 500 : 5000;
        Runnable request = contest.fresh(method);
        request.run();
        Usage before = totalUsage();
        for (int i = 0; i < requests; i++) {
            request.run();
        }
        Thread.sleep(BACKGROUND_WRITES.toMillis());
        Usage used = totalUsage().minus(before);
        return new Usage(used.commits() / requests, used.bytes() / requests);
    }

    private Usage totalUsage() {
        return jdbc.queryForObject("""
                SELECT txid_snapshot_xmax(txid_current_snapshot()), sum(pg_total_relation_size(relid))
                FROM pg_stat_user_tables""", (row, number) -> new Usage(row.getDouble(1), row.getDouble(2)));
    }

    private List<Double> timeTurn(Function<Order, Receipt> method) {
        Runnable request = contest.fresh(method);
        List<Double> millis = new ArrayList<>();
        request.run(); // not timed, because the previous contestant's background work can delay it
        for (int i = 0; i < REQUESTS_PER_TURN; i++) {
            long start = System.nanoTime();
            request.run();
            millis.add((System.nanoTime() - start) / 1e6);
        }
        return millis;
    }
}
