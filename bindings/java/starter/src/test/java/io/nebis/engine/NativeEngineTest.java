// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NativeEngineTest {
    private static NativeEngine open() {
        return NativeEngine.open(null, null, List.of("datasources.primary.driver=memory"),
                NativeEngine.IGNORE_ENVIRONMENT | NativeEngine.QUEUE_LOG);
    }

    private static NativeOperation pay(NativeEngine engine) {
        return engine.register("pay", List.of("own-key=test"));
    }

    @Test
    void noCrashIsSimulatedWithoutTheTestArtifact() {
        assertThatThrownBy(() -> SimulatedCrash.kill(null)).hasMessageContaining("nebis-spring-test");
    }

    @Test
    void aCrashIgnoresACallWhoseAnswerIsStillInTheQueue() {
        CompletableFuture<Void> queueStopped = new CompletableFuture<>();
        CompletableFuture<Void> queueResumes = new CompletableFuture<>();
        try (NativeEngine engine = open()) {
            NativeOperation pay = engine.register("pay",
                    List.of("own-key=test", "duplicate-handler=wait", "wait-millis=50s"));
            try (AsyncCall call = pay.beginAsync(new Request().key("a"));
                    NativeCall other = pay.begin(new Request().key("b"));
                    AsyncCall duplicate = pay.beginAsync(new Request().key("b"))) {
                call.claimed().join();
                duplicate.claimed().thenRun(() -> {
                    queueStopped.complete(null);
                    queueResumes.join();
                });
                other.finish(Result.doneNotStored());
                queueStopped.join();
                CompletableFuture<Void> finished = call.finish(Result.doneNotStored());
                try {
                    call.call().simulateCrash();
                } finally {
                    queueResumes.complete(null);
                }
                finished.join();
                assertThat(call.call().answer().outcome()).isEqualTo(Outcome.FRESH);
            }
        }
    }

    @Test
    void textAndBytesCrossUnchanged() {
        try (NativeEngine engine = open()) {
            Request request = new Request().key("订单🍵");
            Response response = new Response(201, List.of(new Header("Note", "é🍵")), new byte[] {0, -1, 0});
            try (NativeCall call = pay(engine).begin(request)) {
                assertThat(call.attempt().key()).isEqualTo("订单🍵");
                assertThat(call.holdsLease()).isTrue();
                call.finish(Result.done(response));
            }
            try (NativeCall call = pay(engine).begin(request)) {
                assertThat(call.attempt()).isNull();
                assertThat(call.answer().response()).usingRecursiveComparison().isEqualTo(response);
            }
        }
    }

    @Test
    void errorsHaveAStatusAndAMessage() {
        try (NativeEngine engine = open()) {
            assertThatThrownBy(() -> engine.register("pay", List.of("mode=快"))).hasMessageContaining("mode")
                    .extracting("status").isEqualTo(Status.MISCONFIGURED);
            assertThatThrownBy(() -> engine.register("pay\0other", List.of()))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThat(engine.nextQuestion(0)).isNull();
        }
    }

    @Test
    void eachVirtualThreadGetsItsOwnError() throws Exception {
        try (NativeEngine engine = open(); ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> users = IntStream.range(0, 2000).<Future<?>>mapToObj(i -> threads.submit(() ->
                    assertThatThrownBy(() -> engine.storeLocation("db" + i + "x"))
                            .hasMessageContaining("db" + i + "x"))).toList();
            for (Future<?> user : users) {
                user.get();
            }
        }
    }

    private static NativeOperation asking(NativeEngine engine, Supplier<Result> finding) {
        NativeOperation pay = engine.register("pay", List.of("own-key=test", "on-unknown=ask"), new NativeResolver() {
            @Override
            protected Result resolve(Question question) {
                return finding.get();
            }
        });
        try (NativeCall call = pay.begin(new Request().key("a"))) {
            call.finish(Result.failed(Certainty.UNKNOWN, "no answer"));
        }
        return pay;
    }

    @Test
    void aResolversErrorLeavesTheRecordUnknown() {
        AtomicInteger questions = new AtomicInteger();
        try (NativeEngine engine = open(); NativeCall retry = asking(engine, () -> {
            questions.incrementAndGet();
            throw new OutOfMemoryError();
        }).begin(new Request().key("a"))) {
            assertThat(retry.answer().outcome()).isEqualTo(Outcome.UNKNOWN);
            assertThat(questions).hasPositiveValue();
        }
    }

    private static void retryForever(NativeOperation pay, int number) {
        try (NativeCall call = pay.begin(new Request().key("k" + number))) {
            call.finish(Result.failed(Certainty.UNKNOWN, "no answer"));
        }
        pay.begin(new Request().key("k" + number)).close();
        retryForever(pay, number + 1);
    }

    @Test
    void aRunawayRecursionDoesNotEndTheJvm() {
        AtomicInteger questions = new AtomicInteger();
        try (NativeEngine engine = open()) {
            NativeOperation pay = asking(engine, () -> {
                questions.incrementAndGet();
                return null;
            });
            assertThatThrownBy(() -> CompletableFuture.runAsync(() -> retryForever(pay, 0),
                    Thread.ofPlatform().stackSize(256 * 1024)::start).join())
                    .hasCauseInstanceOf(StackOverflowError.class);
            assertThat(questions).hasValueGreaterThan(100);
        }
    }

    @Test
    void nothingIsUsedAfterItIsClosed() {
        NativeEngine engine = open();
        NativeOperation operation = pay(engine);
        NativeCall call = operation.begin(new Request().key("a"));
        call.close();
        call.close();
        assertThat(call.holdsLease()).isFalse();
        assertThatThrownBy(() -> call.finish(Result.doneNotStored())).extracting("status").isEqualTo(Status.MISUSE);
        engine.close();
        engine.close();
        assertThatThrownBy(() -> operation.begin(new Request())).extracting("status").isEqualTo(Status.UNAVAILABLE);
        assertThatThrownBy(engine::metrics).isInstanceOf(NativeException.class);
    }

    @Test
    void anEngineMayBeClosedWhileThreadsUseIt() throws Exception {
        NativeEngine engine = open();
        NativeOperation operation = pay(engine);
        AtomicInteger calls = new AtomicInteger();
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<?>> users = new ArrayList<>(List.of(threads.submit(() -> engine.nextQuestion(600_000))));
        for (int i = 0; i < 4; i++) {
            users.add(threads.submit(() -> {
                while (true) {
                    try (NativeCall call = operation.begin(new Request().key("k" + calls.incrementAndGet()))) {
                        if (call.answer() == null) {
                            call.finish(Result.doneNotStored());
                        }
                    }
                }
            }));
        }
        threads.shutdown();
        await().atMost(Duration.ofSeconds(60)).until(() -> calls.get() > 200);
        engine.close();
        for (Future<?> user : users) {
            assertThatThrownBy(() -> user.get(60, TimeUnit.SECONDS)).hasRootCauseMessage("the Nebis engine is closed");
        }
    }
}
