// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import io.grpc.stub.StreamObserver;
import io.nebis.example.rpc.calls.KeysGrpc;
import io.nebis.example.rpc.calls.Note;
import io.nebis.spring.Idempotent;
import java.util.UUID;
import net.devh.boot.grpc.server.service.GrpcService;
import org.apache.dubbo.config.annotation.DubboService;

/** A gRPC and a Dubbo service with one method for each source of a key. Each run has its own result. */
final class KeyServices {
    private KeyServices() { }

    private static String result(String text) {
        return UUID.randomUUID() + text;
    }

    @GrpcService
    static class OverGrpc extends KeysGrpc.KeysImplBase {
        @Override
        @Idempotent(bizType = "grpcContent", effects = "external", scope = "caller", settings = "noise=/inner/nonce")
        public void content(Note note, StreamObserver<Note> reply) {
            SceneService.reply(reply, result(note.getText()));
        }

        @Override
        @Idempotent(bizType = "grpcShared", effects = "external", scope = "public")
        public void shared(Note note, StreamObserver<Note> reply) {
            SceneService.reply(reply, result(note.getText()));
        }

        @Override
        @Idempotent(bizType = "grpcOrder", effects = "external", keyExpression = "#note.order", scope = "caller",
                settings = "noise=/note/inner/nonce")
        public void order(Note note, StreamObserver<Note> reply) {
            SceneService.reply(reply, result(note.getText()));
        }

        @Override
        @Idempotent(bizType = "grpcKeyed", effects = "external", keyFromHeader = "Idempotency-Key")
        public void keyed(Note note, StreamObserver<Note> reply) {
            SceneService.reply(reply, result(note.getText()));
        }

        @Override
        @Idempotent(bizType = "grpcWhole", effects = "external", keyExpression = "#note", scope = "caller",
                settings = "noise=/inner/nonce")
        public void whole(Note note, StreamObserver<Note> reply) {
            SceneService.reply(reply, result(note.getText()));
        }
    }

    public interface Keys {
        String content(String order, String text);

        String shared(String order, String text);

        String order(String order, String text);

        String keyed(String order, String text);
    }

    @DubboService
    static class OverDubbo implements Keys {
        @Override
        @Idempotent(bizType = "dubboContent", effects = "external", scope = "caller",
                settings = "key-rule=all-parameters")
        public String content(String order, String text) {
            return result(text);
        }

        @Override
        @Idempotent(bizType = "dubboShared", effects = "external", scope = "public",
                settings = "key-rule=all-parameters")
        public String shared(String order, String text) {
            return result(text);
        }

        @Override
        @Idempotent(bizType = "dubboOrder", effects = "external", keyExpression = "#order", scope = "caller")
        public String order(String order, String text) {
            return result(text);
        }

        @Override
        @Idempotent(bizType = "dubboKeyed", effects = "external", keyFromHeader = "Idempotency-Key")
        public String keyed(String order, String text) {
            return result(text);
        }
    }
}
