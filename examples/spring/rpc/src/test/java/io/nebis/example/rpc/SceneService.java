// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.nebis.example.rpc.calls.Note;
import io.nebis.example.rpc.calls.ScenesGrpc;
import io.nebis.spring.Idempotent;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.function.BiConsumer;
import net.devh.boot.grpc.server.service.GrpcService;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;

/** A gRPC service whose methods do what the test has set. */
@GrpcService
class SceneService extends ScenesGrpc.ScenesImplBase {
    static volatile BiConsumer<Call, StreamObserver<Note>> scene;

    @Autowired Ledger ledger;
    @Autowired Failing failing;
    @Autowired ExecutorService serverThreads;

    /** What a scene can use. */
    record Call(String order, Ledger ledger, Failing failing, ExecutorService threads) {
        String write() {
            return ledger.add("scene", order);
        }

        void awaitCancellation() {
            Context context = Context.current();
            await().pollInSameThread().pollInterval(Duration.ofMillis(5)).atMost(Apps.PATIENCE)
                    .until(context::isCancelled);
        }
    }

    static class Failing {
        @Transactional
        public void fail() {
            throw new IllegalStateException("refused");
        }

        @Transactional
        public void replyAndFail(Call call, StreamObserver<Note> reply) {
            reply(reply, call.write());
            fail();
        }
    }

    static void reply(StreamObserver<Note> reply, String text) {
        reply.onNext(Note.newBuilder().setText(text).build());
        reply.onCompleted();
    }

    static MethodDescriptor<Note, Note> method(String name) {
        return Map.of("atomic", ScenesGrpc.getAtomicMethod(), "separate", ScenesGrpc.getSeparateMethod(),
                "external", ScenesGrpc.getExternalMethod()).get(name);
    }

    @Override
    @Transactional
    @Idempotent(bizType = "sceneAtomic", effects = "database", keyExpression = "#note.order", scope = "public")
    public void atomic(Note note, StreamObserver<Note> reply) {
        play(note, reply);
    }

    @Override
    @Idempotent(bizType = "sceneSeparate", effects = "database", keyExpression = "#note.order", scope = "public")
    public void separate(Note note, StreamObserver<Note> reply) {
        play(note, reply);
    }

    @Override
    @Idempotent(bizType = "sceneExternal", effects = "external", keyExpression = "#note.order", scope = "public")
    public void external(Note note, StreamObserver<Note> reply) {
        play(note, reply);
    }

    private void play(Note note, StreamObserver<Note> reply) {
        scene.accept(new Call(note.getOrder(), ledger, failing, serverThreads), reply);
    }
}
