// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.engine.foreign.Api;
import io.nebis.spring.Idempotent;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Needs two carriers. Each test would stop if a waiting request held one of them. */
@Tag("virtual")
class VirtualThreadsTest {
    private static final int CLICKS = 10;
    /** Starts an order that needs no write mark, so only its result waits for its record. */
    private static final String WITHOUT_WRITE = "free-";
    private static final Semaphore STARTED = new Semaphore(0);
    private static volatile CompletableFuture<Void> release;

    @RestController
    static class Orders {
        @Autowired
        private JdbcTemplate jdbc;

        @PostMapping("/plain")
        @Idempotent(bizType = "virtual", effects = "database", window = "5m")
        public String plain(@RequestBody String order) {
            STARTED.release();
            release.join();
            if (!order.startsWith(WITHOUT_WRITE)) {
                jdbc.update("INSERT INTO ledger VALUES (?)", order);
            }
            return App.unique();
        }

        @PostMapping("/transactional")
        @Transactional
        @Idempotent(effects = "database", window = "5m")
        public String transactional(@RequestBody String order) {
            return plain(order);
        }

        @PostMapping("/inside")
        @Transactional
        @Idempotent(effects = "database", window = "5m", settings = "claim=inside")
        public String inside(@RequestBody String order) {
            return plain(order);
        }

        @PostMapping("/thread")
        public String thread() {
            return Thread.currentThread().toString();
        }
    }

    /** Its record is finished when its transaction ends. */
    @RestController
    static class Caller {
        @Autowired
        private Orders orders;

        @PostMapping("/joined")
        @Transactional
        public String joined(@RequestBody String order) {
            return orders.plain(order);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"native", "application"})
    void waitingRequestsHoldNoCarrier(String connections, @TempDir Path folder) throws Exception {
        assertThat(System.getProperty("jdk.virtualThreadScheduler.maxPoolSize")).isEqualTo("2");
        try (Recording pins = new Recording(); App app = App.start(List.of(Orders.class, Caller.class),
                App.NO_FAILURES, "spring.threads.virtual.enabled=true", "nebis.connections=" + connections,
                "nebis.idempotent.wait-millis=2m", "spring.datasource.hikari.maximum-pool-size=20")) {
            app.bean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS ledger (entry VARCHAR(64) NOT NULL)");
            start(pins);
            for (String path : List.of("/plain", "/transactional", "/inside", "/joined")) {
                assertClicksWait(app, path);
            }
            assertFinishesWait(app, "/plain");
            assertFinishesWait(app, "/joined");
            assertThat(pinnedWaits(pins, folder)).isEmpty();
        }
    }

    /** A class initializer pins its thread. */
    private static final class PinnedWaiter {
        static {
            release.join();
        }
    }

    @Test
    void aPinnedWaitIsDetected(@TempDir Path folder) throws Exception {
        try (Recording pins = new Recording()) {
            start(pins);
            release = new CompletableFuture<>();
            Thread waiter = Thread.startVirtualThread(PinnedWaiter::new);
            await().atMost(App.PATIENCE).until(() -> LockSupport.getBlocker(waiter) != null
                    && waiter.getState() == Thread.State.WAITING);
            release.complete(null);
            waiter.join();
            assertThat(pinnedWaits(pins, folder)).anyMatch(stack -> stack.contains("PinnedWaiter"));
        }
    }

    private static void assertClicksWait(App app, String path) throws InterruptedException {
        String order = App.unique();
        List<CompletableFuture<HttpResponse<String>>> clicks = send(app, path, () -> order);
        assertThat(STARTED.tryAcquire(App.PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        awaitWaiting(CLICKS - 1);
        assertThat(app.post("/thread", "").body()).startsWith("VirtualThread");
        release.complete(null);
        assertThat(clicks.stream().map(click -> click.join().body()).distinct()).singleElement().asString()
                .hasSize(order.length());
        assertThat(app.bean(JdbcTemplate.class)
                .queryForObject("SELECT count(*) FROM ledger WHERE entry = ?", Integer.class, order)).isOne();
    }

    /** The store cannot record the results while another transaction has locked their rows. */
    private static void assertFinishesWait(App app, String path) throws Exception {
        List<CompletableFuture<HttpResponse<String>>> orders = send(app, path, () -> WITHOUT_WRITE + App.unique());
        assertThat(STARTED.tryAcquire(CLICKS, App.PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        try (Connection other = app.bean(DataSource.class).getConnection(); Statement sql = other.createStatement()) {
            other.setAutoCommit(false);
            sql.execute("SELECT 1 FROM idempotent_record WHERE biz_type = 'virtual' FOR UPDATE");
            release.complete(null);
            awaitWaiting(CLICKS);
            assertThat(app.post("/thread", "").body()).startsWith("VirtualThread");
            other.rollback();
        }
        assertThat(orders).allMatch(order -> order.join().statusCode() == 200);
    }

    private static List<CompletableFuture<HttpResponse<String>>> send(App app, String path, Supplier<String> order) {
        release = new CompletableFuture<>();
        return Stream.generate(() -> app.send(path, order.get())).limit(CLICKS).toList();
    }

    private static void awaitWaiting(int requests) {
        await().atMost(App.PATIENCE).until(() -> Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().equals("nebis-native") && Stream.of(thread.getValue())
                        .anyMatch(frame -> frame.getClassName().equals(Api.class.getName()))).count() >= requests);
    }

    private static void start(Recording pins) {
        pins.enable("jdk.VirtualThreadPinned").withoutThreshold().withStackTrace();
        pins.start();
    }

    /**
     * Returns the stacks of the threads that held their carrier while they waited for a future. The JVM also records a
     * pin when two threads load one of the future's classes at once, but neither of them parks.
     */
    private static List<String> pinnedWaits(Recording pins, Path folder) throws IOException {
        Path file = folder.resolve("pins.jfr");
        pins.dump(file);
        return RecordingFile.readAllEvents(file).stream().map(RecordedEvent::getStackTrace).filter(Objects::nonNull)
                .map(stack -> stack.getFrames().stream().map(RecordedFrame::getMethod)
                        .map(method -> method.getType().getName() + "." + method.getName()).toList().toString())
                .filter(stack -> stack.contains("LockSupport.park") && stack.contains("CompletableFuture."))
                .toList();
    }
}
