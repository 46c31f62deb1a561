// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.nebis.example.rpc.calls.KeysGrpc;
import io.nebis.example.rpc.calls.Note;
import io.nebis.spring.IdempotentContext;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a retry gets after a gRPC call that has ended without a reply, or has replied late. */
@Tag("rpc")
class GrpcEndingsTest {
    private static GrpcServer server;

    private final Note note = Note.newBuilder().setOrder(UUID.randomUUID().toString()).build();
    private final CompletableFuture<Void> entered = new CompletableFuture<>();

    @BeforeAll
    static void start() {
        server = new GrpcServer(List.of(), List.of(SceneService.class, SceneService.Failing.class));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private void sendAndCancel(String method) {
        GrpcServer.Sent sent = server.send(SceneService.method(method), note);
        entered.orTimeout(Apps.PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
        sent.reply().cancel(true);
    }

    private String retry(String method) {
        SceneService.scene = (call, reply) -> {
            call.write();
            SceneService.reply(reply, "again");
        };
        return server.send(SceneService.method(method), note).outcome();
    }

    private long rows() {
        return Apps.effects(server.app, note.getOrder());
    }

    @ParameterizedTest
    @CsvSource({"atomic, false, false, again", "separate, false, true, again", "atomic, false, true, again",
        "atomic, true, false, ALREADY_EXISTS done-not-stored", "atomic, true, true, ALREADY_EXISTS done-not-stored",
        "separate, true, false, ALREADY_EXISTS done-not-stored", "separate, true, true, ALREADY_EXISTS done-not-stored",
        "external, true, false, FAILED_PRECONDITION outcome-unknown",
        "external, true, true, FAILED_PRECONDITION outcome-unknown"})
    void aCancelledCallIsNoSuccess(String method, boolean writes, boolean sendsError, String ofRetry) {
        SceneService.scene = (call, reply) -> {
            if (writes) {
                call.write();
            }
            entered.complete(null);
            call.awaitCancellation();
            if (sendsError) {
                reply.onError(Status.CANCELLED.asRuntimeException());
            }
        };
        sendAndCancel(method);
        assertThat(retry(method)).isEqualTo(ofRetry);
        assertThat(rows()).isOne();
    }

    @Test
    void aCancelledCallWithoutATransactionMayHaveLeftItsWorkToAnotherThread() {
        CompletableFuture<Void> retried = new CompletableFuture<>();
        SceneService.scene = (call, reply) -> {
            retried.thenRunAsync(call::write);
            entered.complete(null);
            call.awaitCancellation();
        };
        sendAndCancel("separate");
        assertThat(retry("separate")).isEqualTo("FAILED_PRECONDITION outcome-unknown");
        retried.complete(null);
        await().atMost(Apps.PATIENCE).until(() -> rows() == 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHeldCallIsNotReportedAsRefused(boolean hasStatus) {
        SceneService.scene = (call, reply) -> {
            throw hasStatus ? Status.INTERNAL.asRuntimeException() : new IllegalStateException("no reply");
        };
        assertThat(server.send(SceneService.method("external"), note).outcome())
                .isEqualTo("FAILED_PRECONDITION outcome-unknown");
    }

    @Test
    void aUnaryMethodMayDisableAutomaticRequests() {
        SceneService.scene = (call, reply) -> {
            ((ServerCallStreamObserver<Note>) reply).disableAutoRequest();
            SceneService.reply(reply, "first");
        };
        assertThat(server.send(SceneService.method("external"), note).outcome()).isEqualTo("first");
    }

    @Test
    void aCallThatIsCompletedWithoutAMessageRunsAgain() {
        SceneService.scene = (call, reply) -> reply.onCompleted();
        server.send(SceneService.method("atomic"), note).outcome();
        assertThat(retry("atomic")).isEqualTo("again");
    }

    @Test
    void aReplyThatIsFollowedByAnExceptionIsReplayed() {
        SceneService.scene = (call, reply) -> {
            SceneService.reply(reply, "first");
            throw new IllegalStateException("the audit log is down");
        };
        assertThat(server.send(SceneService.method("external"), note).outcome()).isEqualTo("first");
        assertThat(retry("external")).isEqualTo("first");
    }

    @Test
    void aReplyFromAnInnerTransactionThatRollsBackIsNotSent() {
        SceneService.scene = (call, reply) -> call.failing().replyAndFail(call, reply);
        assertThat(server.send(SceneService.method("separate"), note).outcome()).isEqualTo("UNKNOWN");
        assertThat(retry("separate")).isEqualTo("again");
        assertThat(rows()).isOne();
    }

    @Test
    void aDuplicateThatHasExpiredDoesNotStart() {
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Void> expired = new CompletableFuture<>();
        SceneService.scene = (call, reply) -> {
            runs.incrementAndGet();
            entered.complete(null);
            expired.join();
            IdempotentContext.current().markNotExecuted();
            reply.onError(Status.UNAVAILABLE.asRuntimeException());
        };
        GrpcServer.Sent first = server.send(SceneService.method("external"), note);
        entered.join();
        GrpcServer.Sent duplicate = server.send(SceneService.method("external"), note);
        await().atMost(Apps.PATIENCE).until(() -> busyThreads() == 2);
        duplicate.reply().cancel(true);
        // The server reads the cancellation before a later call on the same connection.
        assertThat(server.send(KeysGrpc.getContentMethod(), note).outcome()).isEqualTo("UNIMPLEMENTED");
        await().atMost(Apps.PATIENCE).until(() -> busyThreads() == 2);
        expired.complete(null);
        assertThat(first.outcome()).isEqualTo("UNAVAILABLE");
        await().atMost(Apps.PATIENCE).until(() -> busyThreads() == 0);
        assertThat(runs).hasValue(1);
        assertThat(retry("external")).isEqualTo("again");
    }

    private static long busyThreads() {
        return Thread.getAllStackTraces().values().stream().filter(stack -> Stream.of(stack)
                .anyMatch(frame -> frame.getClassName().endsWith(".ProtectedMethod"))).count();
    }

    @ParameterizedTest
    @ValueSource(strings = {"atomic", "separate", "external"})
    void workOnAnotherThreadOutlastsItsCancelledCall(String method) {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        SceneService.scene = (call, reply) -> {
            Context.current().addListener(context -> cancelled.complete(null), Runnable::run);
            cancelled.thenRunAsync(() -> {
                call.write();
                SceneService.reply(reply, "first");
            });
        };
        GrpcServer.Sent sent = server.send(SceneService.method(method), note);
        await().atMost(Apps.PATIENCE).until(() -> cancelled.getNumberOfDependents() > 0 && busyThreads() == 0);
        sent.reply().cancel(true);
        assertThat(retry(method)).isEqualTo("first");
        assertThat(rows()).isOne();
    }

    @Test
    void aLateErrorIsNotRecordedAsDone() {
        SceneService.scene = (call, reply) -> entered.thenRunAsync(
                () -> reply.onError(Status.NOT_FOUND.asRuntimeException()));
        GrpcServer.Sent sent = server.send(SceneService.method("atomic"), note);
        await().atMost(Apps.PATIENCE).until(() -> entered.getNumberOfDependents() > 0 && busyThreads() == 0);
        entered.complete(null);
        assertThat(sent.outcome()).isEqualTo("FAILED_PRECONDITION outcome-unknown");
        assertThat(retry("atomic")).isEqualTo("FAILED_PRECONDITION outcome-unknown");
    }

    @ParameterizedTest
    @ValueSource(strings = {"atomic", "separate", "external"})
    void lateRepliesDoNotOccupyTheServersThreads(String method) {
        AtomicInteger arrived = new AtomicInteger();
        SceneService.scene = (call, reply) -> {
            entered.thenRunAsync(() -> SceneService.reply(reply, "late"), call.threads());
            if (arrived.incrementAndGet() == 12) {
                entered.complete(null);
            }
        };
        List<GrpcServer.Sent> calls = IntStream.range(0, 12).mapToObj(i -> server.send(SceneService.method(method),
                note.toBuilder().setOrder(note.getOrder() + i).build())).toList();
        assertThat(calls).extracting(GrpcServer.Sent::outcome).containsOnly("late");
    }
}
