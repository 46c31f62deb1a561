// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import io.nebis.bench.Orders.Order;
import io.nebis.bench.Orders.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;

/** Lets the contestants take turns on one database, and checks that each order was stored exactly once. */
final class Contest {
    private static final int DUPLICATED_KEYS = 256;
    private static final Duration MAX_WARM_UP_EACH = Duration.ofSeconds(18);

    private final Orders orders;
    /** The same methods, in an application whose engine uses the application's connections. */
    private final Orders bridged;
    /** Null if no contestant needs it. */
    private final Payments payments;
    private final int port;
    /** Of the same controller, in an application whose requests run on virtual threads. */
    private final int virtualPort;
    /** Of the same controller, in an application that takes its locks in Redis. */
    private final int lockedPort;
    private final JdbcTemplate jdbc;
    private final LongAdder created = new LongAdder();

    Contest(Orders orders, Orders bridged, Payments payments, int port, int virtualPort, int lockedPort,
            JdbcTemplate jdbc) {
        this.orders = orders;
        this.bridged = bridged;
        this.payments = payments;
        this.port = port;
        this.virtualPort = virtualPort;
        this.lockedPort = lockedPort;
        this.jdbc = jdbc;
    }

    private Map<String, Runnable> contestants() {
        Map<String, Runnable> contestants = new LinkedHashMap<>();
        contestants.put("fresh-unprotected", fresh(orders::unprotected));
        contestants.put("fresh-by-hand", fresh(orders::byHand));
        contestants.put("fresh", fresh(orders::starter));
        contestants.put("fresh-bridge", fresh(bridged::starter));
        contestants.put("fresh-one-commit", fresh(orders::oneCommit));
        contestants.put("fresh-one-commit-bridge", fresh(bridged::oneCommit));
        contestants.put(Payments.EXTERNAL, fresh(order -> payments.external(order)));
        contestants.put(Payments.STEP, fresh(order -> payments.withStep(order)));
        contestants.put("http-by-hand", fresh(new HttpOrders(port, "/by-hand")));
        contestants.put("http", fresh(new HttpOrders(port, "/starter")));
        contestants.put("http-layered", fresh(new HttpOrders(port, "/layered")));
        contestants.put("http-layered-locked", fresh(new HttpOrders(lockedPort, "/layered")));
        contestants.put("http-virtual-by-hand", fresh(new HttpOrders(virtualPort, "/by-hand")));
        contestants.put("http-virtual", fresh(new HttpOrders(virtualPort, "/starter")));
        contestants.put("mixed-by-hand", mixed(orders::byHand));
        contestants.put("mixed", mixed(orders::starterUncached));
        contestants.put("duplicates-by-hand", duplicates(orders::byHand));
        contestants.put("duplicates", duplicates(orders::starter));
        contestants.put("duplicates-uncached", duplicates(orders::starterWithRedis));
        contestants.put("duplicates-without-redis", duplicates(orders::starterWithoutRedis));
        return contestants;
    }

    /** Returns each contestant's turns, one for each round. */
    Map<String, List<Load.Turn>> run(Options options) throws InterruptedException, ExecutionException {
        Map<String, Runnable> contestants = contestants();
        List<String> known =
                Stream.concat(contestants.keySet().stream(), Stream.of(SingleCaller.NAME, LargeInputs.NAME)).toList();
        if (!known.containsAll(options.contestants())) {
            throw new IllegalArgumentException("--contestants takes some of " + known);
        }
        contestants.keySet().removeIf(name -> !options.includes(name));
        return alternate(contestants, Load.THREADS, options);
    }

    static Map<String, List<Load.Turn>> alternate(Map<String, Runnable> contestants, int callers, Options options)
            throws InterruptedException, ExecutionException {
        List<String> order = new ArrayList<>(contestants.keySet());
        Duration turn = Duration.ofMillis(options.quick() ? 200 : 800);
        Map<String, List<Load.Turn>> turns = new LinkedHashMap<>();
        try (Load load = new Load(callers)) {
            Jit.warmUp(load, order.stream().map(contestants::get).toList(), turn,
                    options.quick() ? Duration.ZERO : MAX_WARM_UP_EACH.multipliedBy(order.size()));
            for (int round = 1; round <= options.rounds(); round++) {
                System.err.print("  round " + round);
                Duration compiledBefore = Jit.compileTime();
                for (String name : order) {
                    Jit.awaitIdle();
                    Load.Turn result = load.run(contestants.get(name), turn);
                    System.err.printf(" %s=%.0f/s", name, result.perSecond());
                    turns.computeIfAbsent(name, key -> new ArrayList<>()).add(result);
                }
                System.err.printf(" JIT=%dms%n", Jit.compileTime().minus(compiledBefore).toMillis());
                // A turn leaves background work behind, which must not always slow down the same successor.
                Collections.reverse(order);
            }
        }
        return turns;
    }

    private Order create(Function<Order, Receipt> method) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        Order order = new Order(new UUID(random.nextLong(), random.nextLong()).toString(), 7, "tea", 2);
        send(method, order);
        created.increment();
        return order;
    }

    Runnable fresh(Function<Order, Receipt> method) {
        return () -> create(method);
    }

    /** One request in ten is a duplicate. */
    private Runnable mixed(Function<Order, Receipt> method) {
        Runnable duplicate = duplicates(method);
        Runnable fresh = fresh(method);
        return () -> (ThreadLocalRandom.current().nextInt(10) == 0 ? duplicate : fresh).run();
    }

    private Runnable duplicates(Function<Order, Receipt> method) {
        List<Order> finished = Stream.generate(() -> create(method)).limit(DUPLICATED_KEYS).toList();
        return () -> send(method, finished.get(ThreadLocalRandom.current().nextInt(DUPLICATED_KEYS)));
    }

    private static void send(Function<Order, Receipt> method, Order order) {
        Receipt receipt = method.apply(order);
        if (!receipt.number().equals(order.number())) {
            throw new IllegalStateException(order + " was answered with " + receipt);
        }
    }

    void audit() {
        Long stored = jdbc.queryForObject("SELECT count(*) FROM bench_orders", Long.class);
        if (stored == null || stored != created.sum()) {
            throw new IllegalStateException(created.sum() + " orders were sent, but " + stored + " are stored");
        }
    }
}
