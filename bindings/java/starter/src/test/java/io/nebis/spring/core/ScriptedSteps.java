// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.IdempotentStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Steps of each kind, whose next runs a test can replace. */
class ScriptedSteps {
    static final List<String> EFFECTS = new CopyOnWriteArrayList<>();
    /** By the name of a step, or by its item. Each is used once. */
    static final Map<String, Supplier<String>> NEXT_RUN = new ConcurrentHashMap<>();

    static class Declined extends RuntimeException {
        private static final long serialVersionUID = 1;

        Declined(String message) {
            super(message);
        }
    }

    static class Closed extends RuntimeException {
        private static final long serialVersionUID = 1;
        final int hours;

        Closed(int hours) {
            this.hours = hours;
        }
    }

    static class Order {
        Long id;
        final List<Order> parts = new ArrayList<>();
    }

    static void reset() {
        EFFECTS.clear();
        NEXT_RUN.clear();
    }

    static void failOnce(String step, RuntimeException failure) {
        NEXT_RUN.put(step, () -> {
            throw failure;
        });
    }

    @IdempotentStep(value = "reserve", arguments = {})
    public String reserve() {
        return run("reserve");
    }

    @IdempotentStep(value = "charge", finalExceptions = Declined.class,
            retryableExceptions = {Closed.class, ResponseStatusException.class, HttpServerErrorException.class})
    public String charge(Object amount) {
        return run("charge");
    }

    @IdempotentStep(value = "backup", arguments = "#amount")
    public String backup(Object amount, long time) {
        return run("backup");
    }

    @IdempotentStep("undo")
    public String undo() {
        return run("undo");
    }

    @IdempotentStep(value = "mail", kind = "optional")
    public String mail() {
        return run("mail");
    }

    @IdempotentStep(value = "id", kind = "lookup")
    public String newId() {
        return UUID.randomUUID().toString();
    }

    @IdempotentStep(value = "tiers", kind = "lookup")
    public TreeMap<Integer, String> tiers() {
        TreeMap<Integer, String> tiers = new TreeMap<>(Comparator.reverseOrder());
        tiers.putAll(Map.of(1, "low", 2, "high"));
        return tiers;
    }

    @IdempotentStep(value = "pack", kind = "independent", item = "#parcel")
    public String pack(String parcel) {
        return run(parcel);
    }

    @IdempotentStep(value = "ship", kind = "independent", item = "#parcel", finalExceptions = Declined.class)
    public Mono<String> ship(String parcel) {
        return Mono.fromSupplier(() -> run(parcel)).subscribeOn(Schedulers.boundedElastic());
    }

    @IdempotentStep("insert")
    public void insert(Order order, Map<String, Object> keys) {
        order.id = 7L;
        order.parts.forEach(part -> part.id = 8L);
        keys.put("id", 9L);
        run("insert");
    }

    static String run(String step) {
        Supplier<String> scripted = NEXT_RUN.remove(step);
        if (scripted != null) {
            return scripted.get();
        }
        EFFECTS.add(step);
        return step;
    }
}
