// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.nebis.example.rpc.calls.Note;
import io.nebis.spring.Idempotent;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.dubbo.config.annotation.DubboService;
import org.apache.dubbo.rpc.AsyncContext;
import org.apache.dubbo.rpc.RpcContext;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;

/** Without a duplicate, a client gets the same from a service with Nebis as from one without it. */
@Tag("rpc")
class ParityTest {
    private static final String RABBIT = "amqp://admin:admin-secret@" + System.getenv("NEBIS_TEST_RABBITMQ");
    private static final FrameworkModel CONSUMERS = new FrameworkModel();
    private static final List<Side> SIDES = new ArrayList<>();
    private static volatile CompletableFuture<Void> entered;
    private static volatile CompletableFuture<Void> clientGone;
    private static volatile Function<SceneService.Call, String> dubboScene;

    private record Side(GrpcServer grpc, Stock dubbo, Stock impatient) { }

    public interface Stock {
        String atomic(String order);

        String separate(String order);

        String external(String order);
    }

    @SuppressWarnings("serial")
    static class Pool extends ThreadPoolTaskExecutor { }

    @DubboService
    static class StockService implements Stock {
        @Autowired Ledger ledger;
        @Autowired SceneService.Failing failing;

        @Override
        @Transactional
        @Idempotent(bizType = "stockAtomic", effects = "database", keyExpression = "#order", scope = "caller")
        public String atomic(String order) {
            return play(order);
        }

        @Override
        @Idempotent(bizType = "stockSeparate", effects = "database", keyExpression = "#order", scope = "caller")
        public String separate(String order) {
            return play(order);
        }

        @Override
        @Idempotent(bizType = "stockExternal", effects = "external", keyExpression = "#order", scope = "caller")
        public String external(String order) {
            return play(order);
        }

        private String play(String order) {
            return dubboScene.apply(new SceneService.Call(order, ledger, failing, null));
        }
    }

    /** The number is that of the rows which the call leaves. */
    enum GrpcScene {
        REPLY(1, (call, reply) -> {
            call.write();
            SceneService.reply(reply, "done");
        }),
        ERROR(0, (call, reply) -> reply.onError(Status.NOT_FOUND.withDescription("no account").asException())),
        ERROR_AFTER_A_WRITE(1, (call, reply) -> {
            call.write();
            Metadata trailers = new Metadata();
            trailers.put(GrpcTest.key("reason"), "frozen");
            reply.onError(Status.PERMISSION_DENIED.asRuntimeException(trailers));
        }),
        CANCELLED_BY_THE_METHOD(1, (call, reply) -> {
            call.write();
            reply.onError(Status.CANCELLED.withDescription("gave up").asRuntimeException());
        }),
        EXCEPTION(0, (call, reply) -> call.failing().fail()),
        THROWN_STATUS(0, (call, reply) -> {
            throw Status.ABORTED.asRuntimeException();
        }),
        ERROR_AFTER_A_CAUGHT_ROLLBACK(0, (call, reply) -> {
            catchThrowable(call.failing()::fail);
            reply.onError(Status.FAILED_PRECONDITION.withDescription("too low").asRuntimeException());
        }),
        EXCEPTION_AFTER_AN_ERROR(0, (call, reply) -> {
            reply.onError(Status.NOT_FOUND.asRuntimeException());
            call.failing().fail();
        }),
        NO_MESSAGE(0, (call, reply) -> reply.onCompleted()),
        CANCELLATION(1, GrpcScene::outlastClient),
        DEADLINE(1, GrpcScene::outlastClient),
        LATE_REPLY(1, (call, reply) -> {
            call.write();
            call.threads().execute(() -> SceneService.reply(reply, "late"));
        }),
        LATE_ERROR(0, (call, reply) -> call.threads().execute(
                () -> reply.onError(Status.NOT_FOUND.withDescription("late").asException())));

        private final long rows;
        private final BiConsumer<SceneService.Call, StreamObserver<Note>> body;

        GrpcScene(long rows, BiConsumer<SceneService.Call, StreamObserver<Note>> body) {
            this.rows = rows;
            this.body = body;
        }

        private static void outlastClient(SceneService.Call call, StreamObserver<Note> reply) {
            entered.complete(null);
            call.awaitCancellation();
            call.write();
            SceneService.reply(reply, "too late");
        }
    }

    enum DubboScene {
        VALUE(1, call -> call.write().isEmpty() ? "" : "done"),
        NULL(0, call -> null),
        EXCEPTION(0, call -> {
            throw new IllegalArgumentException("no such product");
        }),
        LATE_VALUE(1, call -> {
            call.write();
            AsyncContext reply = RpcContext.startAsync();
            new Thread(() -> reply.write("late")).start();
            return null;
        }),
        LATE_EXCEPTION(0, call -> {
            AsyncContext reply = RpcContext.startAsync();
            new Thread(() -> reply.write(new IllegalStateException("late"))).start();
            return null;
        }),
        EXCEPTION_AFTER_THE_RETURN(0, call -> {
            AsyncContext reply = RpcContext.startAsync();
            CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS)
                    .execute(() -> reply.write(new IllegalStateException("later")));
            return null;
        }),
        TIMEOUT(1, call -> {
            clientGone.join();
            return call.write();
        });

        private final long rows;
        private final Function<SceneService.Call, String> body;

        DubboScene(long rows, Function<SceneService.Call, String> body) {
            this.rows = rows;
            this.body = body;
        }
    }

    @BeforeAll
    static void start() {
        for (boolean enabled : List.of(false, true)) {
            int port = Apps.freePort();
            GrpcServer server = new GrpcServer(List.of(Apps.DUBBO),
                    List.of(SceneService.class, SceneService.Failing.class, Exported.class, StockService.class,
                            Pool.class),
                    "nebis.idempotent.enabled=" + enabled, "dubbo.protocol.port=" + port);
            String url = "dubbo://" + Apps.LOOPBACK + ":" + port;
            SIDES.add(new Side(server, Apps.consumer(CONSUMERS, Stock.class, url, Apps.PATIENCE, 0),
                    Apps.consumer(CONSUMERS, Stock.class, url, Duration.ofMillis(200), 0)));
        }
    }

    @AfterAll
    static void stop() {
        CONSUMERS.destroy();
        SIDES.forEach(side -> side.grpc().close());
    }

    private static Stream<Arguments> onEachMethod(Object[] scenes) {
        return Stream.of(scenes).flatMap(scene -> Stream.of("atomic", "separate", "external")
                .map(method -> Arguments.of(scene, method)));
    }

    static Stream<Arguments> grpcScenes() {
        return onEachMethod(GrpcScene.values());
    }

    static Stream<Arguments> dubboScenes() {
        return onEachMethod(DubboScene.values());
    }

    private static void awaitRows(Side side, String order, long rows) {
        await().pollDelay(Duration.ZERO).atMost(Apps.PATIENCE)
                .untilAsserted(() -> assertThat(Apps.effects(side.grpc().app, order)).isEqualTo(rows));
    }

    @ParameterizedTest
    @MethodSource("grpcScenes")
    void grpc(GrpcScene scene, String method) {
        SceneService.scene = scene.body;
        List<String> seen = SIDES.stream().map(side -> {
            Note note = Note.newBuilder().setOrder(UUID.randomUUID().toString()).build();
            entered = new CompletableFuture<>();
            GrpcServer.Sent sent = scene == GrpcScene.DEADLINE ? sendWithDeadline(side, method, note)
                    : side.grpc().send(SceneService.method(method), note);
            if (scene == GrpcScene.CANCELLATION) {
                entered.join();
                sent.reply().cancel(true);
            }
            String outcome = sent.outcome();
            awaitRows(side, note.getOrder(), scene.rows);
            // The client makes up the details of a call that it has ended itself.
            return entered.isDone() ? outcome : outcome + " " + sent.trailers().get() + " "
                    + catchThrowable(() -> sent.reply().get());
        }).toList();
        assertSameUnlessHeld(seen, scene == GrpcScene.LATE_ERROR || "external".equals(method)
                && EnumSet.range(GrpcScene.ERROR, GrpcScene.EXCEPTION_AFTER_AN_ERROR).contains(scene));
    }

    /** The caller of a call that holds its key must not be told that it has failed. */
    private static void assertSameUnlessHeld(List<String> seen, boolean isHeld) {
        if (isHeld) {
            assertThat(seen.get(1)).contains("outcome-unknown");
        } else {
            assertThat(seen.get(1)).isEqualTo(seen.get(0));
        }
    }

    /** On a slow machine, a short deadline may pass before the call has left the client. */
    private static GrpcServer.Sent sendWithDeadline(Side side, String method, Note note) {
        for (long millis = 300; true; millis *= 2) {
            GrpcServer.Sent sent = side.grpc().send(SceneService.method(method), note,
                    CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS), Map.of());
            assertThat(sent.outcome()).isEqualTo("DEADLINE_EXCEEDED");
            if (entered.copy().thenApply(unused -> true).completeOnTimeout(false, 10, TimeUnit.SECONDS).join()) {
                return sent;
            }
        }
    }

    @ParameterizedTest
    @MethodSource("dubboScenes")
    void dubbo(DubboScene scene, String method) {
        dubboScene = scene.body;
        List<String> seen = SIDES.stream().map(side -> {
            String order = UUID.randomUUID().toString();
            Stock stock = scene == DubboScene.TIMEOUT ? side.impatient() : side.dubbo();
            clientGone = new CompletableFuture<>();
            String outcome;
            try {
                outcome = Map.<String, UnaryOperator<String>>of("atomic", stock::atomic, "separate", stock::separate,
                        "external", stock::external).get(method).apply(order);
            } catch (RuntimeException failure) {
                outcome = scene == DubboScene.TIMEOUT ? failure.getClass().getName() : failure.toString();
            }
            clientGone.complete(null);
            awaitRows(side, order, scene.rows);
            return outcome + " " + RpcContext.getClientResponseContext().getObjectAttachments().keySet();
        }).toList();
        assertSameUnlessHeld(seen, scene == DubboScene.LATE_EXCEPTION || scene == DubboScene.EXCEPTION_AFTER_THE_RETURN
                || scene == DubboScene.EXCEPTION && "external".equals(method));
    }

    @Test
    void theTenantFollowsTheContextToAnotherThread() {
        dubboScene = DubboScene.VALUE.body;
        for (Side side : SIDES) {
            String order = UUID.randomUUID().toString();
            Stock bean = side.grpc().app.getBean(StockService.class);
            SceneService.scene = (call, reply) -> SceneService.reply(reply, CompletableFuture.supplyAsync(
                    () -> bean.atomic(order), Context.currentContextExecutor(ForkJoinPool.commonPool())).join());
            for (String tenant : List.of("a", "b")) {
                Note note = Note.newBuilder().setOrder(UUID.randomUUID().toString()).build();
                assertThat(side.grpc().send(SceneService.method("external"), note, CallOptions.DEFAULT,
                        Map.of("tenant-id", tenant)).outcome()).isEqualTo("done");
            }
            awaitRows(side, order, 2);
        }
    }

    @Test
    void theTenantFollowsIntoSpringsExecutorAndAPlainPoolIsRefused() {
        dubboScene = DubboScene.VALUE.body;
        for (Side side : SIDES) {
            Stock bean = side.grpc().app.getBean(StockService.class);
            Executor plain = task -> new Thread(task).start();
            for (Executor pool : List.of(side.grpc().app.getBean(Pool.class), plain)) {
                String order = UUID.randomUUID().toString();
                boolean isRefused = side == SIDES.get(1) && pool == plain;
                SceneService.scene = (call, observer) -> SceneService.reply(observer, CompletableFuture
                        .supplyAsync(() -> bean.atomic(order), pool).exceptionally(Throwable::getMessage).join());
                for (String tenant : List.of("a", "b")) {
                    Note note = Note.newBuilder().setOrder(UUID.randomUUID().toString()).build();
                    assertThat(side.grpc().send(SceneService.method("external"), note, CallOptions.DEFAULT,
                            Map.of("tenant-id", tenant)).outcome()).contains(isRefused ? "neither a caller" : "done");
                }
                awaitRows(side, order, isRefused ? 0 : 2);
            }
        }
    }

    @Test
    void aListenerNeedsNoCaller() {
        dubboScene = DubboScene.VALUE.body;
        CachingConnectionFactory broker = new CachingConnectionFactory(URI.create(RABBIT));
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(broker);
        String order = UUID.randomUUID().toString();
        new RabbitAdmin(broker).declareQueue(new Queue(order, false, false, true));
        container.setQueueNames(order);
        container.setMessageListener(message ->
                SIDES.forEach(side -> side.grpc().app.getBean(StockService.class).atomic(order)));
        container.start();
        try {
            new RabbitTemplate(broker).convertAndSend(order, "paid");
            awaitRows(SIDES.get(1), order, SIDES.size());
        } finally {
            container.stop();
            broker.destroy();
        }
    }

    @Test
    void eachTenantRunsWhateverTheTypeOfItsAttachment() {
        dubboScene = DubboScene.VALUE.body;
        for (Side side : SIDES) {
            String order = UUID.randomUUID().toString();
            UUID first = UUID.randomUUID();
            for (Object tenant : List.of(first, UUID.randomUUID(), TimeUnit.DAYS, TimeUnit.HOURS, first)) {
                RpcContext.getClientAttachment().setObjectAttachment("tenant-id", tenant);
                assertThat(side.dubbo().atomic(order)).isEqualTo("done");
            }
            awaitRows(side, order, side == SIDES.get(0) ? 5 : 4);
        }
    }

    @Test
    void aTenantWithFieldsGetsOnlyItsOwnValue() {
        dubboScene = DubboScene.VALUE.body;
        String order = UUID.randomUUID().toString();
        IntFunction<String> call = tenant -> {
            RpcContext.getClientAttachment().setObjectAttachment("tenant-id", new int[] {tenant});
            return SIDES.get(1).dubbo().atomic(order);
        };
        assertThat(List.of(call.apply(1), call.apply(1))).containsOnly("done");
        assertThat(catchThrowable(() -> call.apply(2))).hasMessageContaining("other-credential");
        awaitRows(SIDES.get(1), order, 1);
    }

    @Test
    void callsWithinTheJvmForSeveralTenants() {
        dubboScene = DubboScene.VALUE.body;
        for (Side side : SIDES) {
            Stock local = Apps.localConsumer(side.grpc().app, Stock.class);
            SceneService.scene = (call, reply) -> SceneService.reply(reply, Stream.of("", "b", "c").map(tenant -> {
                if (!tenant.isEmpty()) {
                    RpcContext.getClientAttachment().setAttachment("tenant-id", tenant);
                }
                return local.atomic(call.order());
            }).toList().toString());
            Note note = Note.newBuilder().setOrder(UUID.randomUUID().toString()).build();
            assertThat(side.grpc().send(SceneService.method("external"), note, CallOptions.DEFAULT,
                    Map.of("tenant-id", "a")).outcome()).isEqualTo("[done, done, done]");
            awaitRows(side, note.getOrder(), 3);
        }
    }
}
