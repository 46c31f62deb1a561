// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Mono;

/** What the protected methods do for one id. By default, each run has a new value. */
final class Work {
    private static final Map<String, Work> ALL = new ConcurrentHashMap<>();

    final String id = App.unique();
    final AtomicInteger runs = new AtomicInteger();
    final CompletableFuture<String> result = new CompletableFuture<>();
    volatile Mono<String> body = Mono.fromSupplier(App::unique);

    Work() {
        ALL.put(id, this);
    }

    /** Returns work that ends when the test completes its result. */
    static Work pending() {
        Work work = new Work();
        work.body = Mono.fromFuture(work.result);
        return work;
    }

    static Mono<String> run(String id) {
        Work work = ALL.get(id);
        work.runs.incrementAndGet();
        return work.body;
    }

    static int runsOf(String id) {
        return ALL.get(id).runs.get();
    }

    void awaitStart() {
        App.until(() -> runs.get() > 0);
    }
}
