// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.nebis.example.rpc.calls.KeysGrpc;
import io.nebis.example.rpc.calls.Note;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Equal messages are the same request, also for records that have the hash of their bytes or named fields. */
@Tag("rpc")
class ProtobufTest {
    private static final Map<String, String> OLD_REPLIES = Map.of("Content", "f565d49e-6b0a-4d7b-aea5-b2a47410aef6",
            "Order", "265fad28-8010-418f-89f0-36a06a97e3d7", "Whole", "02c14bb8-ad8f-4caf-97ac-f46de2348724");
    private static final Map<String, String> REPLIES_BY_FIELDS = Map.of(
            "Content", "830abf21-4216-43b5-bccc-1f8a32c7896e", "Order", "7da97b34-1744-4d5d-9fbd-7adb895e700a",
            "Whole", "4b94f9e4-7378-468a-9084-0077911e65c3");
    private static GrpcServer server;

    private String order = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        Apps.loadRecords("records-of-protobuf.sql");
        server = new GrpcServer(List.of(), List.of(KeyServices.OverGrpc.class), "nebis.idempotent.service=protobuf",
                "nebis.idempotent.on-finished=replay", "nebis.idempotent.local-cache-millis=0");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    static Stream<MethodDescriptor<Note, Note>> methods() {
        return Stream.of(KeysGrpc.getContentMethod(), KeysGrpc.getOrderMethod(), KeysGrpc.getWholeMethod());
    }

    private Note note(String nonce, long amount, String... names) {
        Note.Builder amounts = Note.newBuilder();
        Stream.of(names).forEach(name -> amounts.putAmounts(name, amount));
        return amounts.clone().setOrder(order).setInner(amounts.clone().setNonce(nonce))
                .setPacked(Any.pack(amounts.build())).build();
    }

    private static String send(MethodDescriptor<Note, Note> method, Note note) {
        return server.send(method, note, CallOptions.DEFAULT, Map.of("tenant-id", "a")).outcome();
    }

    @ParameterizedTest
    @MethodSource("methods")
    void theOrderOfAMapAndNoiseDoNotCountButAValueDoes(MethodDescriptor<Note, Note> method) {
        String first = send(method, note("1", Long.MAX_VALUE, "a", "b"));
        assertThat(first).hasSize(36);
        assertThat(send(method, note("1", Long.MAX_VALUE, "b", "a"))).isEqualTo(first);
        assertThat(send(method, note("2", Long.MAX_VALUE, "a", "b"))).isEqualTo(first);
        assertThat(send(method, note("1", Long.MAX_VALUE - 1, "a", "b"))).isNotEqualTo(first);
    }

    @ParameterizedTest
    @MethodSource("methods")
    void theTimeOfTheClientsRequestDoesNotCount(MethodDescriptor<Note, Note> method) {
        String first = send(method, note("", 5).toBuilder().setClientRequestTime(1).build());
        assertThat(first).hasSize(36);
        assertThat(send(method, note("", 5).toBuilder().setClientRequestTime(2).build())).isEqualTo(first);
    }

    @ParameterizedTest
    @MethodSource("methods")
    void aRetryFindsTheOldRecord(MethodDescriptor<Note, Note> method) {
        order = "old";
        String oldReply = OLD_REPLIES.get(method.getBareMethodName());
        Note byBytes = note("1", 5, "a", "b");
        assertThat(send(method, byBytes)).isEqualTo(oldReply);
        order = "fields";
        String replyByFields = REPLIES_BY_FIELDS.get(method.getBareMethodName());
        Note byFields = note("", 5, "a", "b");
        assertThat(send(method, byFields)).isEqualTo(replyByFields);
    }
}
